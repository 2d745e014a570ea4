#!/usr/bin/env bash
# A client that knows several nodes, and gives a request two seconds, is answered
# although the node that it asks first stands still.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
rfs 1 put "$SELF" /file
ok "a file goes in" $?
leader=$(await_leader 1)
hung=$((leader % 3 + 1))
other=$((hung % 3 + 1))
pause "$hung"
# A client begins with the leader if it finds it by the sockets beside this one.
mkdir "$W/alone"
ln -s "$W/n$other/run/files.sock" "$W/alone/files.sock"
both=$W/n$hung/run/files.sock,$W/alone/files.sock
quickly() { timeout 60 "$B/raftfs" -s "$both" -t 2s "$@"; }
reads() { quickly cat /file | cmp - "$SELF"; }
writes() { echo "$1" | quickly put - "/$1"; }
wait_until 5 reads
ok "a read is answered while n$hung stands still" $?
wait_until 5 writes second
ok "and a write" $?
resume "$hung"
wait_until 20 rfs "$hung" cat /second
ok "n$hung has it when it goes on" $?
