# Guests in qemu, each with its own kernel, clocks, users and disk. They are n1 to n3 at
# 192.0.2.N, on a bridge in a network namespace, and reach nothing else.
# shellcheck shell=bash
#
#	power_on N...       start guests, and wait until their boots have ended
#	cut_power N...      kill qemu: the memory is lost, and so is a setting of the hardware clock
#	restart_host N      a reboot from inside, until the boot has ended
#	on N COMMANDS       as root, for at most $ANSWER_S seconds
#	on_each "N..." COMMANDS   the same, side by side
#	clock_is_off_by N MICROSECONDS TOLERANCE   the guest's wall clock minus that of this host
#
# $W/nN has a guest's console, journal and disk. All state is in files, for attach.sh.
export RELEASE=${RELEASE:-trixie}
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../hosts/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

W=$HOSTS/machines_test
GUESTS=(1 2 3)
KERNEL_OF=([1]=trixie [2]=trixie [3]=bookworm)
RTC_ERROR_S=([1]=-120 [2]=-18000 [3]=120) # of the hardware clock, at each power_on
GATEWAY=192.0.2.254                       # it routes nothing, and serves this host's time by NTP
POOL_ADDRESS=192.0.2.253                  # of Debian's time servers; nothing listens there
ANSWER_S=600

in_network() { nsenter --net="$W/network" "$@"; }

make_network() {
	local n
	ip netns add "$NS-hub" && ln -s "/run/netns/$NS-hub" "$W/network" &&
		in_network ip link add br0 up type bridge &&
		in_network ip address add "$GATEWAY/24" dev br0 &&
		in_network ip address add "$POOL_ADDRESS/24" dev br0 || return
	for n in "${GUESTS[@]}"; do
		in_network ip tuntap add "tap$n" mode tap && in_network ip link set "tap$n" master br0 up || return
	done
	nsenter --net="$W/network" python3 tests/system/clock/ntp.py serve $GATEWAY 123 0 &>"$W/ntp.log" &
}

has_power() { [ -s "$W/n$1/pid" ] && ! process_ended "$(<"$W/n$1/pid")"; } # N

# The processor is always emulated: with KVM, a guest would take its date from this host.
# With norandmaps, qemu can reuse its translation of a program.
start_qemu() { # N
	local dir=$W/n$1 kernel=$HOSTS/kernel-${KERNEL_OF[$1]}
	local options='console=ttyS0 loglevel=4 mitigations=off cryptomgr.notests init_on_alloc=0 norandmaps'
	options+=' no_timer_check systemd.show_status=error'
	rm -f "$dir"/agent.{in,out} && mkfifo "$dir"/agent.{in,out} || return
	nsenter --net="$W/network" qemu-system-x86_64 -accel tcg -cpu Westmere -m 768 -nodefaults \
		-display none -rtc "base=$(date -u -d "${RTC_ERROR_S[$1]} seconds" +%FT%T)" \
		-chardev "file,id=console,path=$dir/console,append=on" -serial chardev:console \
		-chardev "file,id=written,path=$dir/written,append=on" -serial chardev:written \
		-device virtio-serial -device virtio-rng \
		-chardev "file,id=journal,path=$dir/journal,append=on" -device virtconsole,chardev=journal \
		-chardev "pipe,id=agent,path=$dir/agent" -device virtserialport,chardev=agent,name=agent \
		-netdev "tap,id=lan,ifname=tap$1,script=no,downscript=no" \
		-device "virtio-net,netdev=lan,mac=52:54:00:00:00:0$1,romfile=" \
		-drive "file=$dir/disk,format=raw,if=virtio,cache=unsafe" \
		-kernel "$kernel/vmlinuz" -initrd "$kernel/initrd" -append "$options" \
		</dev/null >>"$dir/console" 2>&1 &
	echo $! >"$dir/pid"
	disown
}

# A guest has one caller at a time. An answer with another id is that of a caller who gave up.
on() ( # N commands
	id=$BASHPID-$RANDOM end=$((SECONDS + ANSWER_S)) answer=''
	exec 3<>"$W/n$1/agent.in" 4<>"$W/n$1/agent.out" && flock 3 || exit
	printf '%s %s\0' "$id" "$2" >&3
	while has_power "$1" && ((SECONDS < end)); do
		IFS= read -r -t 2 -d '' part <&4 || { answer+=$part && continue; }
		answer+=$part
		if [[ $answer =~ $id\ ([0-9]+)\ (.*) ]]; then
			[ -z "${BASH_REMATCH[2]}" ] || echo "${BASH_REMATCH[2]}"
			exit "${BASH_REMATCH[1]}"
		fi
		answer=''
	done
	has_power "$1" || { echo "n$1 is off" >&2 && exit 1; }
	echo "n$1 did not answer: $2" >&2
	exit "$TIMED_OUT"
)

on_each() { # "N..." commands
	local n status=0
	local -A job
	for n in $1; do
		on "$n" "$2" >"$W/n$n/output" 2>&1 &
		job[$n]=$!
	done
	for n in $1; do
		wait "${job[$n]}" || status=$?
		sed "s/^/n$n: /" "$W/n$n/output"
	done
	return $status
}

await_boot() { # N...
	on_each "$*" 'systemctl is-system-running --wait | grep -xE "running|degraded"'
}

power_on() { for_each start_qemu "$@" && await_boot "$@"; } # N...

cut_power() { # N...
	local n pids=()
	for n; do ! has_power "$n" || pids+=("$(<"$W/n$n/pid")"); done
	[ ${#pids[@]} = 0 ] || kill -KILL "${pids[@]}"
	wait_until 10 for_each process_ended "${pids[@]}" || return
	for n; do rm -f "$W/n$n/pid"; done
}

boot_id() { on "$1" 'cat /proc/sys/kernel/random/boot_id'; } # N
has_other_boot() { local id && id=$(ANSWER_S=5 boot_id "$1") && [ "$id" != "$2" ]; } # N boot-id

restart_host() { # N
	local id
	id=$(boot_id "$1") || return
	ANSWER_S=20 on "$1" 'systemctl reboot' # the shutdown may end this command
	wait_until 60 has_other_boot "$1" "$id" && await_boot "$1"
}

# The guest reads its clock between two readings of this host. Both differences must fit.
clock_is_off_by() { # N microseconds tolerance
	local before=${EPOCHREALTIME/[.,]/} guest after
	guest=$(on "$1" clock) || return
	after=${EPOCHREALTIME/[.,]/}
	echo "n$1 is off by $((guest - after)) to $((guest - before)) us"
	((guest - after >= $2 - $3 && guest - before <= $2 + $3))
}
