#!/usr/bin/env bash
# The status page in Chromium, in the network namespace of n1: page.py.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
start 1 2 3
wait_until 30 serving && wait_until 30 grep 'status page at' "$W/n1/log" &&
	rfs 1 mkdir /dir && rfs 1 quota set /dir files=10 && rfs 1 snapshot create one >/dev/null &&
	rfs 1 snapshot window default >/dev/null
ok "a cluster serves" $?
in_node 1 python3 tests/system/monitoring/page.py "${supervisor_pid[1]}" "${supervisor_pid[3]}" \
	"$BESIDE" "$B/raftfs" -s "$W/n2/run/files.sock" put "$SELF" /file >"$W/results" 2>"$W/errors"
status=$?
stop 1 3
count_results "$W/results"
[ $status -eq 0 ] || tail -n 20 "$W/errors"
exit $status
