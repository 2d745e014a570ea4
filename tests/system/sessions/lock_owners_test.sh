#!/usr/bin/env bash
# A lock lasts exactly as long as its owner: an open file description, the session
# of a mount, the command of raftfs lock.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
extra_conf='storage { session_timeout = "15s" }'
world 3
start 1 2 3
wait_until 60 serving
mounters=()
for n in 1 2 3; do
	mkdir "$W/m$n"
	mounts+=("$W/m$n")
	"$MOUNT" -f "$W/n$n/run/files.sock" "$W/m$n" 2>"$W/mount$n.log" &
	mounters[n]=$!
	wait_until 30 mountpoint "$W/m$n"
done

flock "$W/m2/removed" rm "$W/m2/removed"
timeout 600 python3 tests/system/sessions/lock_owners.py "$W"/m{1,2,3} "${mounters[3]}" >"$W/out"
ok "lock_owners.py came to its end" $?
kill -CONT "${mounters[3]}"
count_results "$W/out"
! grep "cannot return its locks: invalid" "$W/mount2.log"
ok "a mount forgets the lock table of a removed file" $?

for signal in TERM KILL; do
	# shellcheck disable=SC2016 # the pid of that shell
	"$B/raftfs" -s "$W/n1/run/files.sock" lock "$TOP/job" -- \
		sh -c 'echo $$; exec sleep 200' >"$W/$signal" &
	locker=$!
	wait_until 30 test -s "$W/$signal"
	{ kill -$signal $locker && wait $locker; } 2>/dev/null
	wait_until 5 process_ended "$(cat "$W/$signal")" &&
		{ [ $signal = KILL ] || rfs 2 lock -n /job true; }
	ok "SIG$signal to raftfs lock ends its command" $?
done
