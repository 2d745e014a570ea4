# For tests of mount(8) and umount(8); in place of lib.sh. The test runs in a
# mount namespace of its own.
# shellcheck shell=bash
#
#	install_helpers   after world: the helpers of this build in /usr/sbin, a
#	                  /dev/fuse for all users, and /dev/log, whose messages
#	                  are lines in $W/syslog
#	logged PATTERN    wait for such a line
#	is_mounted DIR    by the kernel's table, without a look at the mount
#
# $P is a directory that nobody can reach, with the programs in $P/bin.
if [ "$(id -u)" = 0 ] && [ "${OWN_MOUNTS:-}" != $$ ]; then
	OWN_MOUNTS=$$ exec unshare --mount --propagation private bash "$0" "$@"
fi
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

needs_fuse
P=/run/test

# The copies here would keep the mounts of other tests from ending.
findmnt -lno TARGET -t fuse.raftfs,fuseblk.raftfs | tac | xargs -rd '\n' umount -icln 2>/dev/null

own_devices() {
	local name
	mkdir "$P/dev" "$P/dev/shm"
	for name in null zero random urandom tty fuse; do
		cp -a "/dev/$name" "$P/dev"
	done
	[ ! -e /dev/loop-control ] || cp -a /dev/loop-control "$P/dev"
	chmod 666 "$P/dev/fuse"
	cp -a /dev/fd /dev/stdin /dev/stdout /dev/stderr "$P/dev"
	mount --bind "$P/dev" /dev
}

# Ends with the test, which holds the other end of its input.
start_syslog() {
	exec 9> >(exec python3 tests/system/install/syslog_sink.py /dev/log >"$W/syslog")
	wait_until 10 test -S /dev/log
}

install_helpers() {
	local name
	# A /run of its own, with the names of the nodes' network namespaces.
	mkdir "$W/run"
	mount -t tmpfs -o mode=755 none "$W/run" || exit 2
	mkdir -p "$W/run/netns" "$W/run/test/bin" "$W/run/test/sbin"
	mount --rbind /run/netns "$W/run/netns" &&
		mount -n --move "$W/run" /run || exit 2
	cp "$B"/raftfs "$B"/raftfs-{mount,supervisor,timesyncd,raftd,storaged,monitor} \
		"$P/bin"
	for name in mount.raftfs umount.fuse.raftfs; do
		sed "s|@PREFIX@|$P|" "contrib/$name" >"$P/sbin/$name"
	done
	ln -s mount.raftfs "$P/sbin/mount.fuse.raftfs"
	ln -s mount.raftfs "$P/sbin/mount.fuseblk.raftfs"
	ln -s umount.fuse.raftfs "$P/sbin/umount.fuseblk.raftfs"
	ln -s "$P/bin/raftfs" "$P/sbin/raftfs" # mount.fuse3 runs it
	chmod -R a+rX "$P"
	chmod 755 "$P"/sbin/*
	mount -t overlay -o "lowerdir=$P/sbin:/usr/sbin" none /usr/sbin &&
		own_devices && start_syslog || exit 2
	# shellcheck disable=SC2317 # the test calls them
	if in_mode remote; then
		mount() { beside_mount mount "$@"; }
		umount() { beside_mount umount "$@"; }
	fi
}

logged() { wait_until 10 grep -qE "$1" "$W/syslog"; }

is_mounted() { grep -qF " ${1// /\\040} " /proc/self/mountinfo; }
