#!/usr/bin/env bash
# One machine is broken on the day a cluster is to begin: the others leave it out
# of their configuration, begin without it, and add it later.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

says() { # N text: in its status
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" status | grep -q "$2"
}

world 3
start 1 2
wait_until 30 says 1 "waits for n3" && wait_until 30 says 2 "waits for n3"
ok "the founders wait for the one that is missing" $?
stop 1 2
FOUNDERS=2
for n in 1 2 3; do
	node_conf "$n" >"$W/n$n/raftfs.conf"
done
start 1 2
wait_until 60 serving && rfs 1 put "$SELF" /file
ok "left out of the configuration, it is not waited for" $?
start 3
expect_fault NOT_MEMBER n3 3
timeout 60 "$B/raftfs" -c "$W/n1/raftfs.conf" members add n3 \
	--config "$W/n3/raftfs.conf" >/dev/null
ok "it is added later" $?
has_file() { rfs 3 -t 5 cat /file | cmp -s - "$SELF"; }
wait_until 30 has_file && wait_until 30 says 2 "healthy: 3 of 3 nodes"
ok "and is a member like the others" $?
