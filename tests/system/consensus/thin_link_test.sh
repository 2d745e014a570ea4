#!/usr/bin/env bash
# Transfers over a thin link outlast the client's time limit, and do not cross it twice.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/thin.sh
. tests/system/lib/thin.sh
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh

world 4 3
far_admit
start 1 2 3
wait_until 60 serving && make_leader 1 && stop 3
head -c 1M /dev/urandom >"$W/file"
rfs 1 put "$W/file" /file
ok "n3 misses a chunk" $?

# The chunk needs 9 s. A busy host may cost an attempt.
thin 3 1mbit && thin 4 1mbit
reads_remotely() { in_node 4 "$B/raftfs" -c "$W/far.conf" -t 5 cat /file | cmp - "$W/file"; }
wait_until 5 reads_remotely &
remote=$!
cut 4 3
start 3
wait_until 20 serving 3 && rfs 3 -t 6 cat /file >"$W/read"
status=$?
wait_until 10 keeps_mib 3 1
ok "n3 fetches it" $?
wait $remote
ok "a remote client reads it beyond its time limit" $?
echo "status $status $(received_mib 3)"

thin 3 2mbit
wait_until 5 rfs 3 -t 5 put "$W/file" /sent && rfs 1 cat /sent | cmp - "$W/file"
ok "a client of n3 writes beyond its time limit" $?
