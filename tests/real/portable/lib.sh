# The life of a portable package on three bare hosts. Each form's test calls these steps,
# with its own commands. PACKAGES is the directory that "make portable" has written.
# shellcheck shell=bash
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../hosts/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh
# shellcheck source=tests/real/hosts/roots.sh
. tests/real/hosts/roots.sh
# shellcheck source=tests/real/hosts/writers.sh
. tests/real/hosts/writers.sh

ARCH=$(uname -m)
TREE=${PACKAGES:?}/$ARCH/files
VERSION=$(sed -n 's/^VERSION *:= //p' contrib/install.mk)
DROPPED=/usr/share/doc/raftfs/examples/clock.py # the next release lacks this file
EDITED=/etc/containers/containers.conf.d/50-raftfs.conf

pack_next_release() { # form
	mkdir -p "$W/next/$ARCH" && cp -a "$TREE" "$W/next/$ARCH" && rm "$W/next/$ARCH/files$DROPPED" &&
		bash contrib/portable/pack.sh "$ARCH" "$W/next/$ARCH" "$VERSION" 2 "$1" && rm -r "${W:?}/next/$ARCH"
}

boot_hosts() { # form, package, root
	local n
	pack_next_release "$1" || return
	for n in 1 2 3; do
		cp -a "$3" "$W/host$n" && cp -r "$2" "$W/next" "$W/host$n/root" &&
			echo 192.0.2.1 n1 >>"$W/host$n/etc/hosts" && boot_named $n || return
	done
}

is_absent() { ! find "$W/host$1/usr" -name '*raftfs*' | grep .; } # N

refuses() { # N, commands, a part of the reason
	! on "$1" "$2" >"$W/err" 2>&1 && grep -qF "$3" "$W/err"
}

# The programs give the answers of another system to one question.
refuses_system() { # install command, program, its argument, the answer, a part of the reason
	local program=$W/host1/usr/bin/$2
	mv "$program" "$program.real"
	printf '%s\n' '#!/bin/sh' "[ \"\$1\" != $3 ] || exec echo $4" "exec $2.real \"\$@\"" >"$program"
	chmod 755 "$program"
	refuses 1 "$1" "$5" && is_absent 1
	ok "it refuses: $5" $?
	mv "$program.real" "$program"
}

check_refusals() { # install command
	refuses_system "$1" uname -r 5.4.0-216-generic 'Linux 5.10 or later, and this system runs 5.4'
	refuses_system "$1" getconf GNU_LIBC_VERSION 'glibc 2.4' 'glibc 2.34 or later, and this system has glibc 2.4'
	refuses_system "$1" getconf LONG_BIT 32 'it needs a 64-bit system'
	refuses_system "$1" uname -m riscv64 'this machine is riscv64'
}

on_each() { # "N..." commands
	local n
	for n in $1; do on "$n" "$2" || return; done
}

follow_readme() { # the install command, unless it is that of README.md
	follow_installation on_each "$1"
	must "the cluster is healthy" wait_until 15 is_healthy 1
}

check_files() {
	local file
	(cd "$TREE" && find . ! -type d -print0 | tar -c --null -T -) | tar -d -C "$W/host1" 2>&1 |
		grep -v 'Mod time differs' >"$W/err"
	[ ! -s "$W/err" ]
	ok "the whole tree is installed" $?
	on 1 'ldd -r /usr/bin/raftfs* /usr/sbin/raftfs-[!u]* /usr/lib/libraftfs.so' >"$W/linked" 2>&1
	for file in "$TREE"/usr/lib/raftfs/*; do
		grep -F "${file##*/} =>" "$W/linked" | grep -vF '=> /usr/lib/raftfs/'
		grep -q "^${file##*/} " "$TREE/usr/share/doc/raftfs/libraries/README" || echo "$file is not listed"
	done >"$W/err"
	[ ! -s "$W/err" ] && ! grep -E 'not found|undefined|no version' "$W/linked" &&
		grep -q "libssl.so.3 => .*/$ARCH-linux-gnu/" "$W/linked" &&
		! on 1 'ldconfig -p' | grep -E 'lib(confuse|curl|fuse3|isal|lmdb|protobuf-c|sodium)\.'
	ok "the programs use the listed libraries, which the host lacks, and the host's OpenSSL" $?
	gcc -I"$TREE/usr/include/raftfs" contrib/examples/put.c -o "$W/host1/root/put" \
		-L"$TREE/usr/lib" -Wl,-rpath-link,"$TREE/usr/lib/raftfs" -lraftfs &&
		on 1 './put /etc/raftfs/raftfs.conf /hello portable' >/dev/null && on 2 'grep -q portable /mnt/hello'
	ok "a program of the user runs with libraftfs" $?
	# shellcheck disable=SC2016 # for the host's shell
	must "the node runs as its user, makes backups, and offers volumes" on 1 '
		[ "$(systemctl show -P User raftfs)" = raftfs ]
		raftfs backup /root/backup.tar; raftfs backup verify /root/backup.tar
		systemctl is-active raftfs-docker.socket; test -L /etc/systemd/system/raftfs.service.wants/raftfs-time.service'
}

# An upgrade finds the tar of an earlier release, and its unpacked directory. 9 sorts after 10 as text.
leave_old_tar() { # directory
	local old=raftfs-0.9.0-$ARCH
	cp "$PACKAGES/raftfs-$VERSION-$ARCH.tar.gz" "$1/$old.tar.gz" && mkdir "$1/$old" &&
		tar -xf "$1/$old.tar.gz" -C "$1/$old" --strip-components=1
}

programs_of() { on "$1" 'readlink /proc/[0-9]*/exe || true' | grep raftfs; } # N
runs_new_programs() { # N
	programs_of "$1" >"$W/err" && grep -q raftfs-raftd "$W/err" && grep -q raftfs-mount "$W/err" &&
		! grep -vxE '/usr/s?bin/raftfs[-a-z]*' "$W/err"
}

check_upgrade() { # command, which finds the package in its directory
	echo 'n1,n2,n3:/ /mnt raftfs hard,_netdev,nofail 0 0' >"$W/host2/etc/fstab"
	must "services write to a mount" start_writers 2 upgrade
	must "the host is upgraded, and a file stays open" on 2 "echo '# mine' >>$EDITED
		systemctl disable --now raftfs-docker.socket
		exec 5>/mnt/open; echo before >&5; (cd next; $1) 5>&-; echo after >&5"
	wait_until 5 runs_new_programs 2 && [ "$(on 1 'xargs </mnt/open')" = 'before after' ]
	ok "node and mount run the new programs" $?
	on 2 "test ! -e $DROPPED; grep -q mine $EDITED; ! systemctl --quiet is-enabled raftfs-docker.socket"
	ok "an outdated file is gone, and the administrator's changes stay" $?
	restart_host 2 && wait_until 15 is_healthy 1 && all_is_kept 2 upgrade 1 "" && wait_until 10 is_mounted 2
	ok "the upgrade and a reboot lose no write, and the host mounts at boot" $?
}

check_removal() { # remove command, install command
	must "$1" on 3 "umount /mnt; systemctl disable raftfs-docker.socket; $1"
	is_absent 3 && wait_until 5 eval '! programs_of 3' &&
		on 3 'test -s /etc/raftfs/node.key -a -s /etc/raftfs/raftfs.conf -a -d /var/lib/raftfs/raftd'
	ok "no program is left, but key, configuration and data are" $?
	must "a new installation" on 3 "$2; systemctl start raftfs; systemctl is-enabled raftfs"
	grep -q 'node is stopped' "$STEP_LOG" && ! on 3 'systemctl --quiet is-enabled raftfs-docker.socket'
	ok "names the stopped node, and leaves a disabled unit alone" $?
	must "brings the node back" wait_until 15 is_healthy 3
}

check_beside_tar() { # install command, remove command
	cp "$PACKAGES/raftfs-$VERSION-$ARCH.tar.gz" "$W/host3/root"
	refuses 3 'tar -xf raftfs-*.tar.gz; raftfs-*/install' 'belongs to a package'
	ok "the tar does not overwrite the package" $?
	must "it follows the package's removal" on 3 "$2; raftfs-*/install; systemctl start raftfs"
	refuses 3 "$1" 'First run raftfs-uninstall' && wait_until 15 is_healthy 3
	ok "the package does not overwrite the tar, whose node has the old data" $?
}

world 3
must "a bare Debian $RELEASE" make_bare_root
