#!/usr/bin/env bash
# Restarts below the mounts of fstab, and purges on hosts that have other files.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

reloads() { journal "$1" _PID=1 | grep -c 'Reloading\.'; } # N
invitation() { on 1 'raftfs invite' | grep -o 'raftfs join.*'; }
purge='echo raftfs raftfs/delete-data boolean true | debconf-set-selections; apt purge raftfs'
is_client() { on "$1" 'raftfs cat /greeting' | grep -q hello; } # N

must "four bare hosts boot" make_hosts new
follow 'Quick start' Mount

# --- systemd is not reloaded while a mount waits for its node
must "n2 is mounted by fstab" on 2 'systemctl daemon-reload; systemctl start mnt.mount
	grep -q hello /mnt/ci/greeting'
before=$(reloads 2)
must "rekey" on 2 'exec 7>/mnt/db; flock 7; raftfs rekey; ! raftfs lock -n /db true || exit 1'
[ "$before" -gt 0 ] && [ "$(reloads 2)" = "$before" ]
ok "it keeps a program's lock, and does not reload systemd" $?
must "join --replace" on 2 "$(invitation) --replace --data-dir /srv/disk/raftfs"
[ "$(reloads 2)" = "$before" ] && on 2 'systemctl --quiet is-enabled raftfs; grep -q hello /mnt/ci/greeting'
ok "nor does that, and the mount works" $?
must "leave --force" on 2 'raftfs leave --force'
[ "$(reloads 2)" = "$before" ] && ! on 2 'systemctl is-enabled raftfs || systemctl is-active raftfs' >/dev/null
ok "nor does that, and the node stays off" $?

# --- a disk of its own
must "n2 joins on a new disk" on 2 "umount -cil /mnt; : >/etc/fstab; mount -t tmpfs disk /var/lib/raftfs
	mkdir /var/lib/raftfs/lost+found; $(invitation)"
[ "$(on 2 'stat -c %U /var/lib/raftfs/lost+found')" = root ]
ok "lost+found stays root's" $?
must "a confirmed purge" on 2 "raftfs leave; cd /var/lib/raftfs; touch notes lost+found/1; $purge"
[ "$(on 2 'cd /var/lib/raftfs; find . | sort' | xargs)" = '. ./lost+found ./lost+found/1 ./notes' ] &&
	[ -z "$(ls -A "$W/host2/etc/raftfs" 2>/dev/null)" ]
ok "it deletes the node's files, and no others" $?

# --- clients
must "a client gets the package of a node, and purges it" on 4 "apt install ./raftfs_*.deb; $purge"
is_client 4
ok "it keeps its configuration and key" $?
must "n3 leaves, loses the package, and becomes a client" on 3 ": >/etc/fstab
	raftfs leave; apt remove raftfs; $(on 1 'raftfs client add late /ci' | grep -o 'raftfs join.*')"
must "the purge comes later" on 3 "$purge"
is_client 3 && ! on 3 'dpkg-divert --list' | grep raftfs
ok "it keeps them too" $?
