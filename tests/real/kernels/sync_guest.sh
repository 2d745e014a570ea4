#!/usr/bin/env bash
# The guest of sync.sh runs this.
#
#	sync_guest.sh BUILD WORK cut|systemd|under_systemd
set -u
B=$1 W=$2
cd "$(dirname "$0")/../../.." || exit 2
export PATH=/usr/sbin:/usr/bin RAFTFS_NOSUSPEND=1

ok() { if [ "$2" = 0 ]; then echo "ok: $1"; else echo "not ok: $1"; fi; } # what status
syncing() { python3 -S tests/system/mount/syncing.py "$@"; }
attach() { # name options
	mkdir -p "/guest-$1" && "$B/raftfs-mount" -o "_netdev,session=10min,$2" "$W/far.conf" "/guest-$1" 9>/run/mark &&
		mkdir -p "/guest-$1/$1"
}
attach_both() { attach "$1-fast" fast,commit=300,timeout=5min && attach "$1-default" timeout=5min; } # call
write_both() { syncing write "$1" "/guest-$1-default/$1-default" "/guest-$1-fast/$1-fast" -- "${@:2}"; } # call command...
eventually() { for _ in {1..600}; do "$@" && return; sleep 0.1; done; false; }
has_no_loop() { [ -z "$(losetup -l)" ]; }
network() { /run/busybox ip link set eth0 "$1" && { [ "$1" = down ] || /run/busybox ip route add default via 10.0.2.2; }; }

begin() {
	uname -sr
	/run/busybox ip addr add 10.0.2.15/24 dev eth0 && network up
	# Only a call may write the pages back, however slow this machine is. With 0, the kernel
	# would look at a device as soon as it gets dirty.
	echo 360000 >/proc/sys/vm/dirty_writeback_centisecs
}

# A mapped page stays unsent, however slow this machine is.
leave_unsent() { # directory
	read -r _ < <(python3 -S -c 'import mmap, os, signal, sys
fd = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
os.ftruncate(fd, 1)
page = mmap.mmap(fd, 1)
page[0] = 1
print(flush=True)
signal.pause()' "$1/file" 2>/dev/null)
}

# The processes of all mounts have this file open.
mount_pids() { find /proc/[0-9]*/fd/9 -lname /run/mark 2>/dev/null | awk -F/ '{ print $3 }' | xargs; }
# The first syncer of a mount may have ended meanwhile. A thread in a notification outlasts SIGKILL
# until an abort; the open files keep the mounts in place.
killer() {
	echo "for signal in STOP KILL; do kill -\$signal $(mount_pids) 2>/dev/null || true; done"
	echo "umount -icf $(findmnt -lno TARGET -t fuseblk.raftfs | xargs) 2>/dev/null || true"
}

cut() {
	local call began took
	begin
	attach plain rw && [ "$(findmnt -no FSTYPE,SOURCE /guest-plain)" = "fuseblk.raftfs $W/far.conf" ] &&
		umount /guest-plain && eventually has_no_loop
	ok "a mount has a loop device, and its unmount frees that" $?

	unshare --mount --pid --fork --mount-proc "$B/raftfs-mount" -o _netdev "$W/far.conf" /guest-plain && eventually has_no_loop
	ok "so does the death of its namespaces" $?

	for call in none syncfs; do
		attach_both $call && write_both $call sh -c "$(killer)"
		umount -l "/guest-$call-"* && eventually has_no_loop
		ok "$call: killed mounts leave no loop device" $?
	done

	# The guest's own disk must not count.
	attach away fast,commit=300,hard,timeout=10s && exec 8</guest-away && sync && leave_unsent /guest-away/away &&
		network down && began=$SECONDS && sync && took=$((SECONDS - began)) && ((took >= 9 && took < 20))
	ok "without the cluster, sync returns after one timeout of 10 s (${took:-?} s)" $?
	[ "$(syncing syncfs 8 2>&1)" = EIO ]
	ok "syncfs then fails" $?
	network up && eventually syncing syncfs 8 2>/dev/null
	ok "syncfs succeeds when the cluster is back" $?
	exec 8>&-

	attach_both sync && write_both sync /run/busybox poweroff -n -f
}

systemd() {
	begin
	mkdir -p /run/systemd/system
	cat >/run/systemd/system/guest.service <<-EOF
		[Unit]
		DefaultDependencies=no
		SuccessAction=poweroff
		FailureAction=poweroff
		[Service]
		ExecStart=bash $0 $B $W under_systemd
		KillMode=process
		StandardOutput=append:/dev/ttyS1
	EOF
	echo guest.service >/run/next-unit
}

under_systemd() {
	local slice=/sys/fs/cgroup/user.slice
	# The kernel syncs and freezes all tasks, but the devices stay on.
	echo freezer >/sys/power/pm_test
	echo 0 >/sys/module/suspend/parameters/pm_test_delay
	attach suspend fast,commit=300,timeout=5min &&
		syncing write none /guest-suspend/suspend -- sh -ec "/lib/systemd/systemd-sleep suspend; $(killer)"
	ok "systemd suspends and resumes" $?
	umount -l /guest-suspend

	# From version 256 on, systemd freezes this slice first.
	mkdir -p $slice/session && (echo 0 >$slice/session/cgroup.procs && attach frozen timeout=10s) &&
		exec 7<>/guest-frozen/frozen/file && echo 1 >$slice/cgroup.freeze &&
		echo mem >/sys/power/state
	ok "a suspend ends although a mount with an open file is frozen" $?
	echo 0 >$slice/cgroup.freeze
	exec 7>&-

	attach shutdown fast,commit=300,timeout=5min && syncing write none /guest-shutdown/shutdown -- true
	ok "a mount has unsent changes at the shutdown" $?
	mkdir /guest-stranded && setpriv --regid 4242 --clear-groups "$B/raftfs-mount" \
		-o _netdev,fast,commit=300,hard,timeout=20s "$W/far.conf" /guest-stranded && mkdir /guest-stranded/stranded &&
		leave_unsent /guest-stranded/stranded && nft 'add table ip t
			add chain ip t c { type filter hook output priority 0; }
			add rule ip t c meta skgid 4242 drop'
	ok "another one has lost its cluster" $?
}

"$3"
