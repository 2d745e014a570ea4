#!/usr/bin/env bash
# A leader that cannot reach the store hands over, but only to a node that can.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"

BYTES=2000000

still_leads() { [ "$(await_leader 1)" = "$leader" ]; }

world 3
use_store 1 2 3
start 1 2 3
start_store
wait_until 60 serving && turn_on 1
ok "a cluster has a store" $?
leader=$(await_leader 1)
heir=$((leader % 3 + 1))

for n in 1 2 3; do
	sed -i "s/prefix = \"$PREFIX/&-wrong/" "$W/n$n/raftfs.conf"
	kill -HUP "${supervisor_pid[$n]}"
done
wait_until 20 objects_is "$leader" reachable false && put_file 1 /file $BYTES &&
	keeps_for 25 still_leads && ! all_uploaded 1
ok "the leader stays while no node can use the store" $?

sed -i 's/-wrong//' "$W/n$heir/raftfs.conf"
kill -HUP "${supervisor_pid[$heir]}"
wait_until 40 all_uploaded "$heir" && [ "$(await_leader 1)" = "$heir" ]
ok "the only node that can use it takes over, and uploads" $?
wait_until 20 objects "$heir" checkpoint
ok "and stores checkpoints" $?
