#!/usr/bin/env bash
# A command that acts waits for a slow node as long as -t says, and no longer.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
start 1 2 3
wait_until 30 serving || exit 1
make_leader 2

declare -A pids=()
begin() { # name args...
	"$BESIDE" "$B/raftfs" -c "$W/n1/raftfs.conf" -t 2min "${@:2}" >"$W/$1.out" 2>&1 &
	pids[$1]=$!
}
all_succeed() { # while what
	local name
	for name in "${!pids[@]}"; do
		wait "${pids[$name]}" || ! cat "$W/$name.out"
		ok "$name waits $1" $?
	done
	pids=()
}

# A status gives up on a daemon after 2 s.
pause 1
begin snapshots snapshot run
begin backups backup schedule run --if-due
begin members members role n3 keep-all
begin invite invite
rfs 1 -t 3 snapshot run 2>/dev/null
[ $? = 4 ]
ok "a command gives up when its time is over" $?
sleep 2
resume 1
all_succeed "while the whole node is silent"

wait_until 30 serving || exit 1
pause 1 raftd
begin leader leader transfer -f n3
sleep 3
resume 1
all_succeed "for a silent raftd"

# The supervisor restarts storaged only when it runs again.
wait_until 30 serving || exit 1
storaged=$(child_pid 1 storaged)
kill -STOP "${supervisor_pid[1]}" && kill -KILL "$storaged" && wait_until 5 process_ended "$storaged" || exit 1
begin put put "$SELF" /file
begin schedule snapshot schedule daily=1
sleep 3
resume 1
all_succeed "for a storaged that does not listen yet"

stop 1
rfs 1 -t 1d put "$SELF" /other 2>/dev/null
[ $? = 4 ]
ok "no command waits for a node that is stopped" $?
