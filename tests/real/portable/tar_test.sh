#!/usr/bin/env bash
# The portable tar, from the block in README.md to its removal.
# shellcheck source=tests/real/portable/lib.sh
. "$(dirname "$0")/lib.sh"
INSTALL=$README_INSTALL

must "three bare hosts boot" boot_hosts tar "$PACKAGES/raftfs-$VERSION-$ARCH.tar.gz" "$HOSTS/bare"
on 1 'tar -xf raftfs-*.tar.gz'
check_refusals 'raftfs-*/install'
mv "$W/host1/usr/lib/$ARCH-linux-gnu/libssl.so.3" "$W"
refuses 1 'raftfs-*/install' 'libssl.so.3 => not found' && is_absent 1
ok "it names a library that the host lacks" $?
mv "$W/libssl.so.3" "$W/host1/usr/lib/$ARCH-linux-gnu"
# shellcheck disable=SC2016 # for the script
printf '%s\n' '#!/bin/sh' '[ "$3" != /usr/bin/raftfs-mount ] || exec bash -c "kill -KILL $PPID"' \
	'exec /usr/bin/mv "$@"' | install /dev/stdin "$W/host1/opt/mv"
! on 1 'PATH=/opt:/usr/bin raftfs-*/install' 2>/dev/null && on 1 raftfs-uninstall && is_absent 1 &&
	! on 1 'find /usr /etc -name ".*.new" -o -name "*raftfs*"' | grep .
ok "the uninstaller undoes an installation that was killed" $?
refuses 1 'truncate -s 1000 raftfs-*/files/usr/bin/raftfs; raftfs-*/install' damaged && is_absent 1
ok "it refuses damaged files" $?

must "n3 has the layout of Fedora" on 3 'cp -an /usr/sbin/. /usr/bin; rm -r /usr/sbin; ln -s bin /usr/sbin'
follow_readme ''
check_files

must "n2 still has an earlier tar" leave_old_tar "$W/host2/root/next"
on 2 'mount -t tmpfs -o size=64k full /usr/share/man'
refuses 2 "cd next; $INSTALL" 'no file was replaced' && runs_new_programs 2 &&
	! on 2 'find /usr /etc -name ".*.new"' | grep .
ok "an upgrade on a full disk leaves the installed release" $?
on 2 'umount /usr/share/man'
check_upgrade "umask 077; $INSTALL"
check_removal "$(block Remove 1)" "$INSTALL"
[ -L "$W/host3/usr/sbin" ]
ok "the link /usr/sbin has stayed" $?

for n in 1 3 2; do on $n 'systemctl stop raftfs'; done
must "the hard mount waits for the cluster" wait_until 5 on 2 '! timeout -s KILL 1 stat /mnt'
must "a reload of systemd does not, and keeps the units of fstab" on 2 'systemctl daemon-reload
	test -e /run/systemd/generator/mnt.mount'
for n in 1 2 3; do on $n 'systemctl --no-block start raftfs'; done
must "the mount goes on" wait_until 10 is_mounted 2
