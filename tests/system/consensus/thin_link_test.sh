#!/usr/bin/env bash
# Transfers over a thin link outlast the client's time limit. A busy host may cost
# an attempt, so each one moves its data anew.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/thin.sh
. tests/system/lib/thin.sh
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh

world 4 3
far_admit
start 1 2 3
head -c 1M /dev/urandom >"$W/file"
wait_until 60 serving && make_leader 1 && rfs 1 put "$W/file" /file
ok "the cluster has a file" $?

# A chunk needs 9 s.
thin 3 1mbit && thin 4 1mbit && cut 4 3 || exit 2
reads_remotely() { in_node 4 "$B/raftfs" -c "$W/far.conf" -t 5 cat /file | cmp - "$W/file"; }
wait_until 10 reads_remotely &
remote=$!

reads_missed() {
	stop 3
	rfs 1 put "$W/file" /missed
	start 3
	wait_until 20 serving 3 && rfs 3 -t 5 cat /missed | cmp - "$W/file"
}
wait_until 10 reads_missed
ok "a client of n3 reads a chunk that n3 has missed" $?
wait $remote
ok "a remote client reads" $?

thin 3 2mbit || exit 2
wait_until 10 rfs 3 -t 5 put "$W/file" /sent && rfs 1 cat /sent | cmp - "$W/file"
ok "a client of n3 writes" $?
