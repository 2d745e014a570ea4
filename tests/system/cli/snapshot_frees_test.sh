#!/usr/bin/env bash
# `snapshot list` tells what the removal of each snapshot frees.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 1
start 1
wait_until 60 serving || exit 1

put() { head -c "$2" /dev/urandom | rfs 1 put - "$1"; } # path bytes
lists() { [ "$(rfs 1 snapshot list --json | jq -c 'map(select(.frees_exact).frees_bytes)')" = "$1" ]; }
stores() { [ "$(status_of 1 | jq '[.. | objects | select(has("chunks")).bytes][0]')" = "$1" ]; }
put /both 2M && put /first 1M && put /stays 100000 && rfs 1 ln /stays /link &&
	rfs 1 snapshot create a && rfs 1 snapshot restore --to /clone a /stays &&
	rfs 1 rm /first /stays /link &&
	put /small 10 && rfs 1 snapshot create b && rfs 1 rm /both /small || exit 1

wait_until 20 lists '[1048576,10]'
ok "each has the data that nothing else shows" $?
has_column() { "$@" | grep -E ' index [0-9]+ +frees 1.0M +a\s*$'; } # command...
wait_until 20 has_column rfs 1 snapshot list --long &&
	wait_until 20 has_column script -qec "$B/raftfs -s $W/n1/run/files.sock snapshot list" /dev/null
ok "--long and a terminal show the column" $?
[ "$(rfs 1 snapshot list | awk '{ printf "%s%s", $6, $NF }')" = aabb ]
ok "a script finds the name in its place" $?
wait_until 20 stores 3245738 && rfs 1 snapshot remove a && wait_until 20 stores 2197162
ok "the removal frees as much" $?
wait_until 20 lists '[2097162]' && rfs 1 snapshot remove b && wait_until 20 stores 100000
ok "the neighbour inherits what both showed" $?
point_frees() { [ "$(rfs 1 snapshot list -l --json | jq '.[] | select(.end_ns and .frees_exact).frees_bytes')" = "$1" ]; }
rfs 1 snapshot create c && put /new 5000 && rfs 1 snapshot restore c / && rfs 1 snapshot remove c &&
	wait_until 20 point_frees 5000 && lists '[]'
ok "an undo point has its size too" $?
