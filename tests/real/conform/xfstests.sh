#!/usr/bin/env bash
# The suite xfstests: its group generic/quick on two mounts that it makes and removes
# itself. suites.sh runs this as the first process of new mount and PID namespaces, so
# tests find no other process, device or mount of raftfs, and leave none behind.
#
# xfstests needs two file systems, and empties one of them before most tests. Each is a
# directory of the tree, bound out of a mount of its own node.
set -eu
KNOWN=$SOURCE/tests/real/conform/xfstests-known.txt
T=$SCRATCH/xfstests
RESULTS=$WORK/xfstests

# The numbers of the known failures whose condition holds.
known_failures() {
	local conditions=,any,${OPTIONS:-}
	(ulimit -f 1000000 && ulimit -f unlimited) 2>/dev/null || conditions+=",no CAP_SYS_RESOURCE"
	awk -F ' *[|] *' -v conditions="$conditions" '
		/^[0-9]/ && index(conditions, "," $2) { print $1 }' "$KNOWN" | xargs -n 1
}

# These may crash the host, change its settings, or need a block device.
unfit_tests() {
	grep -lE -e '^_begin_fstest.*(dangerous|fuzz)' -e '> /proc/sys/(vm/dirty|kernel)' \
		-e '_require_(loop|sysctl_variable|cgroup2)' \
		tests/generic/[0-9][0-9][0-9] | sed 's|^tests/||'
}

protect_host() {
	local name caches=/proc/sys/vm/drop_caches
	findmnt -lno TARGET -t fuse.raftfs,fuseblk.raftfs | tac | xargs -rd '\n' umount -icln
	mkdir "$T/dev"
	mount -t tmpfs -o mode=755 none "$T/dev"
	mkdir -m 1777 "$T/dev/shm"
	cp -a /dev/{null,zero,full,random,urandom,tty,fuse,fd,stdin,stdout,stderr} "$T/dev"
	[ ! -e /dev/loop-control ] || cp -a /dev/loop-control "$T/dev"
	mount --rbind "$T/dev" /dev
	if [ "${DROP_CACHES:-1}" = 0 ]; then
		mount --bind /dev/null $caches
	else
		mount --bind $caches $caches
	fi
	mount --rbind /proc/sys /proc/sys
	for name in /proc/sys /sys; do mount -o remount,bind,ro $name; done
}

add_users() {
	local name id=61000
	cp /etc/passwd /etc/group "$T"
	for name in fsgqa fsgqa2 123456-fsgqa; do
		id=$((id + 1))
		! getent passwd $name >/dev/null || continue
		echo "$name:*:$id:$id::/tmp:/bin/bash" >>"$T/passwd"
		echo "$name:*:$id:" >>"$T/group"
	done
	mount --bind "$T/passwd" /etc/passwd
	mount --bind "$T/group" /etc/group
}

install_helpers() {
	local name
	mkdir "$T/bin" "$T/sbin"
	ln -s "$B/raftfs-mount" "$T/bin"
	for name in mount.raftfs umount.fuse.raftfs; do
		sed "s|@PREFIX@|$T|" "$SOURCE/contrib/$name" >"$T/sbin/$name"
	done
	cp "$SOURCE/tests/real/conform/xfstests-mount.sh" "$T/sbin/mount.fuse.raftfs"
	ln -s mount.raftfs "$T/sbin/mount.fuseblk.raftfs"
	ln -s umount.fuse.raftfs "$T/sbin/umount.fuseblk.raftfs"
	# xfstests compares the type that df(1) shows with "fuse".
	cat >"$T/bin/df" <<-EOF
		#!/bin/bash
		set -o pipefail
		$(command -v df) "\$@" | sed 's/ fuse\(blk\)\?\.raftfs / fuse /'
	EOF
	chmod 755 "$T"/sbin/* "$T/bin/df"
	mount -t overlay -o "lowerdir=$T/sbin:/usr/sbin" none /usr/sbin
	PATH=$T/bin:$PATH
}

# A configuration of our own: one in $XFSTESTS may name real disks.
configure() {
	export HOST_OPTIONS=$T/config
	cat >"$HOST_OPTIONS" <<-EOF
		export FSTYP=fuse FUSE_SUBTYP=.raftfs RESULT_BASE="$RESULTS"
		export TEST_DEV=node1 TEST_DIR="$T/test"
		export SCRATCH_DEV=node2 SCRATCH_MNT="$T/scratch"
	EOF
}

kill_tree() { # pid
	local child
	kill -STOP "$1" 2>/dev/null || return 0
	for child in $(ps -o pid= --ppid "$1"); do kill_tree "$child"; done
	kill -KILL "$1" 2>/dev/null || true
}

# A test that hangs must not keep the later ones from running. It fails by exit status 137.
limit_tests() { # pid of check
	local pid seconds
	while kill -0 "$1" 2>/dev/null; do
		while read -r pid seconds; do
			[ "$seconds" -le "${TEST_LIMIT_S:-600}" ] || kill_tree "$pid"
		done < <(ps -o pid=,etimes= --ppid "$1")
		sleep 2
	done
}

# Prints the tests of one line of check's summary.
summary() { sed -n "s/^$1: //p" "$RESULTS/check.log" | xargs -rn 1 | sed 's|^generic/||'; }

mkdir node1 node2
cd /
ip link set lo up # the tests of locks have a client and a server
mkdir -m 755 "$T" "$T"/{source,test,scratch,whole}
protect_host
add_users
install_helpers
configure
mount --bind "$XFSTESTS" "$T/source" # where other users can run its programs
cd "$T/source"
unfit_tests >"$T/unfit"
chosen=(-g generic/quick)
[ -z "${GENERIC:-}" ] || mapfile -t chosen < <(xargs -n 1 printf 'generic/%s\n' <<<"$GENERIC")
./check -E "$T/unfit" "${chosen[@]}" &
limit_tests $!

ran=$(summary Ran | wc -l)
unsupported=$(summary 'Not run' | wc -l)
failed=$(summary Failures | wc -l)
unlisted=$(summary Failures | grep -vxFf <(known_failures) | xargs)
echo "$((ran - unsupported - failed)) passed, $unsupported do not apply, $failed failed;" \
	"not listed: ${unlisted:-none}"
[ "$ran" -gt "$unsupported" ] && [ -z "$unlisted" ] && ! grep -q Interrupted "$RESULTS/check.log"
