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
"$B/raftfs" -d "$W/c" -t 100s members remove n2 >"$W/err" 2>&1 && cluster remove n2 && [ ! -e "$W/c/n2" ]
ok "remove goes on with a node that is no member any more" $?
mkdir -p "$W/c/n2/log" && ! cluster add n2 && rmdir "$W/c/n2/log" && cluster add n2 && reads n2 100s
ok "add goes on with a node that could not start" $?
cluster add --witness && reads n3 100s && "$B/raftfs" -d "$W/c" members >"$W/list" && grep -q '^n3 .* witness ' "$W/list" &&
	cluster remove n3
ok "add makes a witness, and remove takes it away" $?
! "$B/raftfs" cluster up --witnesses 2 --dir "$W/unsound" 2>"$W/err" && grep -q 'at most 1 of 3' "$W/err"
ok "up refuses a majority of witnesses" $?
mkdir -p "$W/c/n3/notes" && ! cluster add && grep -q 'has other files' "$W/err" && [ "$(ls "$W/c/n3")" = notes ]
ok "a directory with other files does not become a node's" $?
mkdir -p "$W/full/n2" && ln -s /dev/full "$W/full/n2/raftfs.conf.tmp" &&
	! "$B/raftfs" cluster up --dir "$W/full" 2>"$W/err" && [ ! -e "$W/full/n1/raftfs.conf" ]
ok "on a full disk, up leaves no part of a cluster" $?
