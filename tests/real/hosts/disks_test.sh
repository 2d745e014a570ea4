#!/usr/bin/env bash
# A witness, and a disk for large data that is mounted late or not at all.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

invitation() { on 1 'raftfs invite' | grep -o 'raftfs join.*'; }
chunk_count() { find "$W/host2/platter" -name '*.chunk' | wc -l; }
has_more_than() { (($(chunk_count) > $1)); } # count
writes() { on 2 "raftfs put large /$1; raftfs cat /$1 | cmp - large"; } # name
stores() { # name
	local before
	before=$(chunk_count)
	wait_until 10 on 1 'raftfs status' && writes "$1" && wait_until 5 has_more_than "$before"
}

must "four bare hosts boot" make_hosts new
follow 'Quick start'
cat >"$W/host2/etc/systemd/system/spin-up.service" <<-EOF
	[Unit]
	DefaultDependencies=no
	[Service]
	Type=oneshot
	RemainAfterExit=yes
	ExecStart=/bin/sh -c 'sleep 8; test ! -e /broken'
EOF
echo '/platter /srv/hdd none bind,nofail,x-systemd.requires=spin-up.service' >>"$W/host2/etc/fstab"
must "n2 gets a disk" on 2 'mkdir /platter /srv/hdd; mount /srv/hdd; head -c 3M /dev/urandom >large'
must "join --chunk-dir" on 2 "$(invitation) --replace --chunk-dir /srv/hdd"
must "n3 leaves" on 3 'raftfs leave'
must "join --witness" on 3 "$(invitation) --witness"
stores first
ok "the confined node writes to its disk" $?

restart_host 2 && stores second && ! journal 2 -u raftfs | grep 'no label'
ok "at boot, the node waits for a slow disk" $?

touch "$W/host2/broken"
restart_host 2 && wait_until 10 on 1 'raftfs status | grep "n2: .*is not mounted"' && writes third &&
	[ -z "$(ls -A "$W/host2/srv/hdd")" ]
ok "it starts without a disk that fails, and the witness stands in" $?
must "the disk returns" on 2 'rm /broken; systemctl restart raftfs'
stores fourth && wait_until 10 on 1 'raftfs status | grep "witness n3: 0 B held"'
ok "the node refills it, and the witness is empty again" $?
