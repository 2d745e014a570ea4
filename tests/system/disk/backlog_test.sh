#!/usr/bin/env bash
# A node that was away gets what it missed from the disks of the others. If it needs
# a base, one slow transfer is enough, whatever checkpoints come meanwhile.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

extra_conf='raft {
	segment = 8MiB
	log_bytes_max = 8MiB
	snapshot_after = 1MiB
	snapshot_after_entries = 20
}'
world 3
start 1 2 3
wait_until 60 serving && rfs 3 mkdir /first
ok "a leader is elected" $?
stop 3

mkdir "$W/src" "$W/names"
head -c 30000000 /dev/urandom | split -b 60000 - "$W/src/"
old_count() { find "$W/n$1/data/raftd/wal" -name '*.old' | wc -l; }
keeps() { [ "$(old_count "$1")" -ge 3 ]; }
wait_until 20 serving 1 2 && rfs 1 put -r "$W/src" /tree >/dev/null &&
	wait_until 20 for_each keeps 1 2
ok "leader and follower keep the log for the absent node" $?
stop 1 2
start 1 2 3
lists() { [ "$(rfs 3 ls "$1" 2>/dev/null | wc -l)" = "$2" ]; }
transfers() { cat "$W"/n[12]/log | grep -c 'snapshot: sending [0-9]'; }
wait_until 60 lists /tree 500 && [ "$(transfers)" = 0 ]
ok "after their restart it catches up without a base" $?
is_small() { [ "$(old_count "$1")" -le 1 ]; }
wait_until 20 for_each is_small 1 2 3
ok "then the space is free again" $?

stop 3
(cd "$W/names" && seq -f '%0200g' 2500 | xargs touch)
wait_until 20 serving 1 2 && rfs 1 put -r "$W/names" /names >/dev/null && spoil_backlog 1 2
ok "it misses more, and those entries are damaged" $?
for n in 1 2; do
	in_node $n tc qdisc add dev eth0 root handle 1: htb &&
		in_node $n tc class add dev eth0 parent 1: classid 1:1 htb rate 4mbit &&
		in_node $n tc filter add dev eth0 parent 1: protocol ip u32 match u8 3 0xff at 19 flowid 1:1 || exit 2
done
count=0
while_writing() { # command...
	local i
	for i in 1 2 3 4 5; do rfs 1 mkdir "/first/$((count++)).$i"; done
	"$@"
}
survives_a_reset() { # transfers by then
	start 3
	wait_until 30 while_writing test -s "$W/n3/data/raftd/incoming.snap" || return
	in_node 3 nft add rule inet cut loss 'meta l4proto tcp reject with tcp reset' || return
	keeps_for 1 while_writing true
	heal
	received() { [ "$(grep -c 'snapshot: received' "$W/n3/log")" = "$1" ]; }
	wait_until 60 while_writing received "$1" && wait_until 60 lists /names 2500 &&
		[ "$(transfers)" = "$1" ]
}
survives_a_reset 1
ok "one transfer outlasts checkpoints and a lost connection" $?
stop 3
rm -r "$W/n3/data/storaged"
survives_a_reset 2
ok "also for a storaged that has lost its state" $?
