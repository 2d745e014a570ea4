#!/usr/bin/env bash
# The packages on a host without systemd: one node under the System V script.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"

root=$W/host1
world 1
cp -a "$HOSTS/fresh" "$root"
cp "$HOSTS"/new/*.deb "$root/root"
# No init runs here, and invoke-rc.d restarts nothing without a run level.
install /dev/stdin "$root/usr/sbin/runlevel" <<<$'#!/bin/sh\necho N 2'

# The host has mounts and processes of its own; its first process only reaps.
# shellcheck disable=SC2016 # for the inner shell
nsenter --net="/run/netns/$NS-n1" unshare --mount --pid --fork --kill-child sh -euc '
	umount -acil -t fuse.raftfs,fuseblk.raftfs
	mount --bind "$0" "$0"
	mount -t proc proc "$0/proc"
	exec chroot "$0" sh -c "touch /run/booted; while :; do sleep 1000 & wait; done"' "$root" &
# shellcheck disable=SC2034 # lib.sh ends it, and so all its processes
supervisor_pid[1]=$!
on() { # N commands
	local init
	read -r _ init < <(node_pids "$1")
	nsenter -t "$init" --mount --net --pid --root env -i -C /root \
		PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive sh -ec "$2" </dev/null
}
supervisor() { on 1 'cat /run/raftfs/supervisor.pid'; }
has_note() { on 1 'raftfs -s /run/raftfs/files.sock cat /note' | grep -q 'kept for long'; }

must "the host starts" wait_until 10 test -e "$root/run/booted"
must "all packages are installed" on 1 'apt-get install logrotate ./*.deb'
# shellcheck disable=SC2016 # for the host's shell
must "the configuration of the package needs little change" on 1 '
	key=$(raftfs keygen /etc/raftfs/node.key | grep -oE "[A-Za-z0-9+/]{43}=")
	sed -i -e "/^node \"n[23]\"/,/^}/d" -e "s|key = \"AAAA.*|key = \"$key\"|" \
		-e s/192.0.2.1/127.0.0.1/ /etc/raftfs/raftfs.conf
	raftfs-supervisor -t'
must "the node starts" on 1 'install /usr/share/doc/raftfs/init/sysv-raftfs /etc/init.d/raftfs
	update-rc.d raftfs defaults; /etc/init.d/raftfs start'
wait_until 10 on 1 'echo "kept for long" | raftfs put - /note' && has_note &&
	[ "$(on 1 'stat -c %U /var/lib/raftfs/storaged')" = raftfs ]
ok "it stores a file, as the user raftfs" $?

on 1 'logrotate -f /etc/logrotate.d/raftfs; test -s /var/log/raftfs.log.1' &&
	wait_until 10 grep -q reload "$root/var/log/raftfs.log"
ok "the log is rotated, and goes on" $?

before=$(supervisor)
must "the package is installed again" on 1 'dpkg -i raftfs_*.deb'
wait_until 10 has_note && [ "$(supervisor)" != "$before" ]
ok "that restarts the node, with its configuration and files" $?
must "the package is removed" on 1 'apt-get remove raftfs'
! on 1 'pgrep -u raftfs' && [ -d "$root/var/lib/raftfs/raftd" ]
ok "that stops the node, and keeps its data" $?

must "a node is started by hand" on 1 'rm /etc/init.d/raftfs; dpkg -i raftfs_*.deb
	raftfs-supervisor -d'
on 1 'echo raftfs raftfs/delete-data boolean true | debconf-set-selections
	apt-get purge raftfs' 2>&1 | grep -q 'still uses /var/lib/raftfs' && wait_until 10 has_note
ok "even a confirmed purge deletes nothing below it" $?
