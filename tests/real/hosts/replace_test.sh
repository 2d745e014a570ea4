#!/usr/bin/env bash
# The later days of docs/DEPLOY.md: a dead disk, new keys, and hosts that leave. No file is edited.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

voters() { on 1 'raftfs members' | grep -c ' voter'; }
key_of() { on "$1" 'sha256sum /etc/raftfs/node.key'; }               # N
printed() { grep -o "$2.*" "$W/said$1" | tail -n 1; }                # N beginning
hints() { on "$1" 'raftfs status' >"$W/hint" 2>&1; grep -q -- "$2" "$W/hint"; } # N text

must "four bare hosts boot" make_hosts new
follow 'Quick start'

must "the disk of n3 dies" on 3 'systemctl stop raftfs; find /var/lib/raftfs -mindepth 1 -delete'
hints 3 'systemctl start raftfs'
must "the hint of status starts n3" on 3 "$(grep -o 'systemctl start.*' "$W/hint")"
wait_until 15 hints 1 'raftfs join --replace'
ok "status names the command that replaces it" $?
page=BACKUPS.md follow 'Replace a disk'
[ "$(voters)" = 3 ] && on 3 "$(printed 3 'mount -t'); grep -q hello /mnt/ci/greeting"
ok "n3 votes again, and the printed command mounts the files" $?

node_key=$(key_of 2)
client_key=$(key_of 4)
follow 'Renew a key'
[ "$(key_of 2)" != "$node_key" ] && [ "$(key_of 4)" != "$client_key" ] &&
	on 2 'systemctl is-active --quiet raftfs; raftfs cat /ci/greeting' | grep -q hello &&
	on 4 "umount /mnt; $(printed 4 'mount -t'); grep -q hello /mnt/greeting"
ok "a node and a client work with new keys" $?

! on 3 'raftfs leave' 2>"$W/refusal" && grep -q '/mnt is mounted' "$W/refusal"
ok "a host with a mount does not leave" $?
follow Leave
[ "$(voters)" = 2 ] && ! on 3 'systemctl is-active raftfs || systemctl is-enabled raftfs' >/dev/null &&
	on 3 'ls /var/lib/raftfs/old-*/storaged /etc/raftfs/node.key.old-*' >/dev/null
ok "n3 has left, does not start at boot, and keeps its data" $?
must "a client leaves" on 4 'umount /mnt; raftfs leave >said'
must "the printed command removes it" on 1 "$(on 4 'grep -o "raftfs client remove.*" said')"
must "n3 joins again" on 3 "$(on 1 'raftfs invite' | grep -o 'raftfs join.*')"

must "n1 makes a scheduled backup" on 1 'mkdir /backup; mount -t tmpfs disk /backup
	raftfs backup schedule /backup; raftfs backup schedule run'
for n in 1 2 3; do
	must "the disk of n$n dies" on $n 'systemctl stop raftfs; find /var/lib/raftfs -mindepth 1 -delete'
done
follow 'All nodes are lost'
[ "$(voters)" = 3 ] && wait_until 15 is_healthy 1 && on 1 'raftfs backup status; ls /backup/000002-*' >/dev/null &&
	on 3 'systemctl --quiet is-enabled raftfs; raftfs cat /ci/greeting' | grep -q hello
ok "three new nodes have the files, and continue the backups" $?
