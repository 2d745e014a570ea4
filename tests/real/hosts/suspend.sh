# Rule K13 with real suspends, and a real hang of Linux 6.1; a part of guest.sh.
# It suspends the machine, so only the virtual machine may call check_lease_guards.
# shellcheck shell=bash

probe() { timeout 300 python3 tests/real/hosts/sleeper.py "$@"; }

mount_lease() { # configuration directory
	mkdir -p "$2" && mount -t raftfs -o lease "$1" "$2" &&
		pid=$(pgrep -f "raftfs-mount .* $2\$") && watcher=$(pgrep -P "$pid")
}

# An emulated resume can take longer than the kernel's timeout, and then proves nothing.
answers() { # pattern file way state
	local try answer
	for try in 1 2 3 4; do
		answer=$(probe sleep "$2" "$pid" "$3" "$4")
		echo "$3, $4, suspend $try: $answer"
		# shellcheck disable=SC2053 # a pattern
		[[ $answer != $1 ]] || return 0
		[[ $answer == *over ]] || break
	done
	return 1
}

check_suspends() { # file
	answers kernel "$1" bare stopped
	ok "control: the kernel's timeouts outlast a suspend" $?
	answers mount "$1" bare running
	ok "the mount drops them after a suspend without the hook" $?
	answers mount "$1" systemd running
	ok "with the hook, the first look after a suspend reaches the mount" $?
	answers 'mount*' "$1" systemd stopped
	ok "the hook waits out the timeouts of a frozen mount" $?
	python3 tests/system/mount/lease_guards.py lends "$1"
	ok "the mount lends again" $?
}

check_deaths() { # configuration directory
	local other signal
	mount_lease "$1" "$2-other"
	other=("$2-other" "$pid")
	mount_lease "$1" "$2" && kill -STOP "$watcher" &&
		probe die "$2" "$pid" KILL "${other[@]}" | grep -x hangs
	ok "control: without the watcher, a killed mount leaves a program hanging" $?
	kill -KILL "$watcher"
	umount -lic "$2" 2>/dev/null
	for signal in KILL SEGV; do
		mount_lease "$1" "$2" && probe die "$2" "$pid" $signal "${other[@]}" | grep -x returns &&
			ls "$2" >/dev/null
		ok "with it, the program returns after SIG$signal" $?
		umount -lic "$2"
	done
	umount "$2-other"
}

check_lease_guards() { # configuration of a running node
	local pid watcher RAFTFS_NOSUSPEND=
	export RAFTFS_NOSUSPEND
	mount_lease "$1" /leased && touch /leased/f
	ok "a mount with -o lease has a watcher" $?
	if grep -qsw deep /sys/power/mem_sleep && [ -e /sys/class/rtc/rtc0/wakealarm ]; then
		check_suspends /leased/f
	else
		skip "suspends" "this kernel cannot suspend, or has no alarm clock"
	fi
	umount /leased && wait_until 10 process_ended "$watcher"
	ok "umount ends the watcher" $?
	check_deaths "$1" /leased
}
