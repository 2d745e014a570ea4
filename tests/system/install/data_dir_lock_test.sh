#!/usr/bin/env bash
# Two supervisors with one data_dir: the second is refused, by name of the
# directory and process. A daemon that outlives its supervisor keeps a new one off
# its files until it ends.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 1
start 1
wait_until 60 serving
ok "a node serves" $?

mkdir "$W/run2"
sed "s|^run_dir.*|run_dir = \"$W/run2\"|" "$W/n1/raftfs.conf" >"$W/second.conf"
in_node 1 timeout 10 "$B/raftfs-supervisor" -c "$W/second.conf" \
	>"$W/second.log" 2>&1
[ $? -eq 1 ]
ok "a second supervisor with its data_dir ends at once" $?
grep -q "$W/n1/data is in use by .* process ${supervisor_pid[1]};" \
	"$W/second.log"
ok "and names the directory and the process" $?
rfs 1 put "$SELF" /file
ok "the first goes on" $?

old=$(child_pid 1 raftd)
kill -STOP "$old"
kill -KILL "${supervisor_pid[1]}"
wait "${supervisor_pid[1]}" 2>/dev/null
start 1
waits() { grep -q "waiting for process $old to end" "$W/n1/log"; }
wait_until 20 waits
ok "a new raftd waits for the one that is still there" $?
kill -KILL "$old"
wait_until 30 serving
ok "and starts when it is gone" $?
rfs 1 cat /file | cmp - "$SELF"
ok "with all files" $?
