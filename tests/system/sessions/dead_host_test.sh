#!/usr/bin/env bash
# The leader's host dies while SQLite holds locks through four kinds of mounts with
# session=10s. Another host gets the locks long before session_timeout, and the old
# holders are fenced when they return.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh

needs_fuse

kinds=(plain commit lease far)
declare -A options=([plain]=hard [commit]=commit=5 [lease]=lease [far]="hard,commit=5,lease")
declare -A holder=() waiter=()
frozen=()
before_end() { [ ${#frozen[@]} -eq 0 ] || kill -CONT "${frozen[@]}" 2>/dev/null; }

# A program gives up long before a session of this length would end.
extra_conf='storage { session_timeout = 10min }'
world 3
far_admit
start 1 2 3
wait_until 60 serving && make_leader 1
ok "node 1 leads" $?

mkdir -p "$W/refused"
refuses() { # value
	"$MOUNT" -o "session=$1" "$W/n2/run/files.sock" "$W/refused" 2>"$W/said"
	[ $? -eq 2 ] && grep -q "session=$1: expected" "$W/said"
}
for_each refuses 5s 0 2d soon ''
ok "a bad value of session is refused" $?
"$MOUNT" -f -o session=1h "$W/n2/run/files.sock" "$W/refused" 2>"$W/said" &
wait_until 10 grep -q 'session_timeout is shorter; the session lasts 600s' "$W/said"
ok "a session cannot outlast session_timeout, and the mount says so" $?
kill $!

mount_tree "$W/n2/run/files.sock" "$W/other" hard,session=10s
ok "the other host mounts" $?
for kind in "${kinds[@]}"; do
	mkdir -p "$W/$kind"
	if [ "$kind" = far ]; then
		(far_mount 1 -f -o "session=10s,${options[$kind]}" "$W/$kind") &
	else
		"$MOUNT" -f -o "session=10s,${options[$kind]}" "$W/n1/run/files.sock" "$W/$kind" &
	fi 2>"$W/$kind.log"
	pid=$!
	mounts+=("$W/$kind")
	wait_until 10 mountpoint -q "$W/$kind" && mkdir "$W/$kind/$kind"
	ok "$kind: mounted" $?
	# shellcheck disable=SC2207 # a list of pids
	frozen+=("$pid" $(cat "/proc/$pid/task/"*/children))
	python3 tests/system/sessions/dead_host.py hold "$W/$kind/$kind" "$W/$kind.holds" "$W/back" &
	holder[$kind]=$!
done
holds() { wait_until 20 test -e "$W/$1.holds"; }
for_each holds "${kinds[@]}" && make_leader 1
ok "SQLite holds a transaction through each mount" $?

kill -STOP "${frozen[@]}"
cut 1 2 && cut 1 3
died=$EPOCHREALTIME
crash 1
for kind in "${kinds[@]}"; do
	python3 tests/system/sessions/dead_host.py take "$W/other/$kind" "$died" >"$W/$kind.seconds" &
	waiter[$kind]=$!
done
for kind in "${kinds[@]}"; do
	wait "${waiter[$kind]}"
	ok "$kind: the other host has the lock and the committed row" $?
	echo "$kind: $(<"$W/$kind.seconds") s after the death"
done

heal
start 1
wait_until 60 serving
ok "the host returns" $?
kill -CONT "${frozen[@]}"
touch "$W/back"
for kind in "${kinds[@]}"; do
	wait "${holder[$kind]}"
	ok "$kind: the old holder cannot commit" $?
	python3 tests/system/sessions/dead_host.py check "$W/other/$kind"
	ok "$kind: the database is whole, without the old holder's row" $?
done
