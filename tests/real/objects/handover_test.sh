#!/usr/bin/env bash
# A leader that cannot reach the store hands over, but only to a node that can.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"

BYTES=2000000

# A loaded host also has ordinary elections, so only the logs show a hand-over.
was_asked_to_lead() { grep -q "cannot use it, and asks $1 to lead" "$W"/n[123]/log; } # name or pattern
nobody_was_asked() { ! was_asked_to_lead '.*'; }

world 3
use_store 1 2 3
start 1 2 3
start_store
wait_until 60 serving && turn_on 1
ok "a cluster has a store" $?

for n in 1 2 3; do
	sed -i "s/prefix = \"$PREFIX/&-wrong/" "$W/n$n/raftfs.conf"
	kill -HUP "${supervisor_pid[$n]}"
done
wait_until 20 for_each misses_store 1 2 3 && put_file 1 /file $BYTES &&
	keeps_for 25 nobody_was_asked && ! all_uploaded 1
ok "no leader hands over while no node can use the store" $?

heir=$(($(await_leader 1) % 3 + 1))
sed -i 's/-wrong//' "$W/n$heir/raftfs.conf"
kill -HUP "${supervisor_pid[$heir]}"
wait_until 40 all_uploaded "$heir" && [ "$(await_leader 1)" = "$heir" ] && was_asked_to_lead "n$heir"
ok "the only node that can use it takes over, and uploads" $?
wait_until 20 objects "$heir" checkpoint
ok "and stores checkpoints" $?
