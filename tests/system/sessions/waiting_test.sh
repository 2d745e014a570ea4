#!/usr/bin/env bash
# Reads and changes wait for a silent holder as for a lock, and keep no other program of their host waiting (H25, M11).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 2 1
conf=$W/n2/raftfs.conf
extra_conf="client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none } storage { session_timeout = 5m }" \
	node_conf 1 >"$W/n1/raftfs.conf"
sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' "$W/n1/raftfs.conf" >"$conf"
start 1
wait_until 60 serving
mkdir "$W/"{holder,near,far,gone} && mounts+=("$W/"{holder,near,far,gone})
"$MOUNT" -f -o commit=300 "$(sockets_from 1)" "$W/holder" 2>"$W/holder.log" &
holder=$!
"$MOUNT" -f -o timeout=5s "$(sockets_from 1)" "$W/near" 2>"$W/near.log" &
near=$!
"$ON" 2 "$MOUNT" -f -o fast,nosuspend,timeout=5s "$conf" "$W/far" 2>"$W/far.log" &
far=$!
"$MOUNT" -f -o timeout=5s "$(sockets_from 1)" "$W/gone" 2>"$W/gone.log" &
gone=$!
for name in holder near far gone; do wait_until 20 mountpoint -q "$W/$name"; done

python3 -B tests/system/sessions/waiting.py "$W" "$MOUNT" "$B/raftfs" "$holder" "$near" "$far" "$gone" >"$W/results"
ok "the scenes run to their end" $?
kill -CONT "$holder" "$far" "$gone" 2>/dev/null
count_results "$W/results"
