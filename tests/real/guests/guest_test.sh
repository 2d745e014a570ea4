#!/usr/bin/env bash
# A guest runs rounds.c from a qcow2 image while nodes fail, and moves between hosts.
# Its disk has the options that Proxmox passes; CACHE=writeback tests that mode instead.
# shellcheck source=tests/real/guests/hosts.sh
. "$(dirname "$0")/hosts.sh"

KERNEL=$B/guests
# Without KVM, a migration by qemu 7.2 misses changed pages if this is a multiple of 256 KiB.
MEMORY=$((160 * 1024 + 8))k
declare -A qemu_pid=()
locking=off # as in the qemu of Proxmox
said=$W/said
machine=(-accel tcg -cpu Westmere)
if [ -w /dev/kvm ] && grep -qwE 'vmx|svm' /proc/cpuinfo; then machine=(-accel kvm -cpu host); fi

# Each result is the starting point of the next one.
step() { # what status
	ok "$@"
	[ "$2" = 0 ] || { tail "$said" "$W"/{console,qemu?.err,mount?.log}; exit 1; }
}

# A line without its end was cut off by a crash.
last() { grep -aoP "$1 \K\d+(?=\r)" "$said" | tail -n 1 | grep . || echo 0; } # synced|checked
monitor() { python3 tests/real/guests/monitor.py "$W/qmp$1" "${@:2}"; } # N command...

run_qemu() { # N [options...]
	local drive=file=$W/m$1/disk.qcow2,if=none,id=disk,format=qcow2,file.locking=$locking
	drive+=,cache=${CACHE:-none},aio=io_uring,discard=on,detect-zeroes=unmap
	qemu-system-x86_64 "${machine[@]}" -m "$MEMORY" -nodefaults -display none -no-reboot \
		-qmp "unix:$W/qmp$1,server=on,wait=off" \
		-chardev "file,id=console,path=$W/console,append=on" -serial chardev:console \
		-chardev "file,id=said,path=$said,append=on" -serial chardev:said \
		-object iothread,id=io -device virtio-scsi-pci,iothread=io \
		-drive "$drive" -device scsi-hd,drive=disk -kernel "$KERNEL/vmlinux" -initrd "$KERNEL/initrd" \
		-append "console=ttyS0 quiet panic=-1 no_timer_check mitigations=off cryptomgr.notests -- $(last synced)" \
		"${@:2}" 2>"$W/qemu$1.err" &
	qemu_pid[$1]=$!
	disown
}

has_ended() { process_ended "${qemu_pid[$1]}"; } # N
end_qemu() { kill -TERM "${qemu_pid[$1]}" && wait_until 20 has_ended "$1"; } # N
is_decided() { (($(last checked) > $2)) || has_ended "$1"; } # N round

before_end() {
	local n
	for n in "${!qemu_pid[@]}"; do has_ended "$n" || kill -KILL "${qemu_pid[$n]}"; done
	kill_mounts
}

# The guest syncs a further round, and then finds all its data right.
goes_on() { # N
	local round
	round=$(last synced)
	wait_until 40 is_decided "$1" "$round" && ! has_ended "$1" && (($(last checked) > round))
}

has_migrated() { monitor "$1" 'info migrate' >"$W/migration" && grep -qE 'tatus:\s+(completed|failed)' "$W/migration"; }

migrate() { # from to
	run_qemu "$2" -incoming "unix:$W/incoming"
	wait_until 20 monitor "$2" &&
		monitor "$1" 'migrate_set_parameter downtime-limit 1000' "migrate -d unix:$W/incoming" &&
		wait_until 40 has_migrated "$1" && grep -q completed "$W/migration" && end_qemu "$1" && goes_on "$2"
}

# The mount dies first, so that it commits nothing when qemu's files close.
cut_power() { # N
	kill -STOP "${qemu_pid[$1]}"
	kill_mount "$1"
	kill -KILL "${qemu_pid[$1]}"
	crash "$1"
	wait_until 20 has_ended "$1"
} 2>/dev/null

power_on() { start "$1" && begin_mount "$1" && wait_until 60 is_mounted "$1" && wait_until 60 serving; } # N
is_unlocked() { qemu-img info "$W/m$1/disk.qcow2"; } # N

# Host 1 is cut off until its session has ended, and with it this lock.
isolate_host_1() {
	exec {probe}>"$W/m1/probe" && flock -s "$probe" && cut 1 2 && cut 1 3 &&
		wait_until 30 has_no_locks
}
has_no_locks() { rfs 2 locks --json >"$W/locks" && ! grep -q probe "$W/locks"; }
reconnect() { heal && exec {probe}>&-; }

is_refused() { # N
	run_qemu "$1"
	wait_until 20 has_ended "$1" && grep -q 'Failed to get .* lock' "$W/qemu$1.err"
}

finds_damage() { run_qemu 1 && ! goes_on 1 && grep -a 'failed: wrong data' "$said"; }

mkdir "$W/root" && cp "$B/tests/real/guests/rounds" "$W/root" && : >"$said" &&
	mkfs.ext4 -q -b 4096 -d "$W/root" "$W/raw" 256M >/dev/null &&
	qemu-img create -q -o preallocation=off -f qcow2 "$W/m1/disk.qcow2" 256M &&
	qemu-img convert -n --target-is-zero -f raw -O qcow2 "$W/raw" "$W/m1/disk.qcow2" &&
	run_qemu 1 && goes_on 1
step "a guest boots from its image" $?

make_leader 1 && crash 1 && goes_on 1
step "it goes on when the leader is killed, which is its host's node" $?
migrate 1 2
step "it migrates to another host meanwhile" $?
start 1
# A snapshot makes the image grow, so the first host remembers a wrong size too.
wait_until 60 serving && monitor 2 'snapshot_blkdev_internal disk early' && goes_on 2 && migrate 2 1
step "it gets a snapshot, and migrates back" $?
isolate_host_1 && reconnect && goes_on 1
step "it waits while its host is cut off beyond the session" $?
monitor 1 stop && qemu-img check -q "$W/m3/disk.qcow2" && monitor 1 cont
step "qemu-img check finds no fault" $?
make_leader 1 && goes_on 1 && cut_power 1 && locking=on && run_qemu 2 && goes_on 2
step "after its host's death, it starts on another with all that it had synced" $?

power_on 1 && is_refused 3
step "with image locks, a second qemu is refused" $?
migrate 2 1 && is_refused 2
step "the locks follow a migration" $?
isolate_host_1 && reconnect && goes_on 1 && is_refused 2
step "a host that was cut off keeps its locks" $?

# The first guest keeps the old file for its lines.
isolate_host_1 && cp "$said" "$W/said2" && said=$W/said2 &&
	run_qemu 2 && goes_on 2 && reconnect && wait_until 30 has_ended 1 &&
	grep -qE 'failed: errno (5|30)' "$W/said" && goes_on 2
step "if the guest has started elsewhere meanwhile, the first one gets I/O errors" $?
is_refused 3 && cut_power 2 && wait_until 30 is_unlocked 3
step "a dead host's locks end" $?

# A crash of qemu may leak clusters on any disk.
qemu-img check -q -r leaks "$W/m3/disk.qcow2" 2>"$W/leaks" &&
	qemu-img convert -O raw "$W/m3/disk.qcow2" "$W/raw" &&
	{ e2fsck -p -E journal_only "$W/raw" && e2fsck -fn "$W/raw"; } >"$W/fsck" 2>&1
step "image and file system are sound" $?

qemu-img snapshot -a early "$W/m3/disk.qcow2" && finds_damage
step "the guest's check fails on an image that lacks synced writes" $?
