#!/usr/bin/env bash
# The verbs of `raftfs cluster` that act on one node.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"

cluster() { timeout 240 "$B/raftfs" cluster "$@" --dir "$W/c" >"$W/err" 2>&1; }
supervisor() { head -n 1 "$W/c/$1/run/supervisor.pid"; } # node
reads() { [ "$("$B/raftfs" -s "$W/c/$1/run/files.sock" -t "$2" cat /file 2>&1)" = text ]; } # node time

cluster up --nodes 1 --base-port $((30000 + $$ % 60 * 30)) &&
	echo text | "$B/raftfs" -d "$W/c" put - /file || exit 1
cluster pause n1 && ! reads n1 500ms
ok "a paused node does not answer" $?
cluster resume n1 && reads n1 100s
ok "it answers after resume" $?
before=$(supervisor n1)
cluster restart n1 && [ "$(supervisor n1)" != "$before" ] && reads n1 100s
ok "restart starts it anew, with its data" $?
cluster add && reads n2 100s
ok "add makes a second node, which has the data" $?
cluster status
grep -q ' of 2 nodes' "$W/err"
ok "status counts both" $?
