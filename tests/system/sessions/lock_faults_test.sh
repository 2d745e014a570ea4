#!/usr/bin/env bash
# Locks in faults: no change of a former holder lands, no job runs beside the next
# one, and a request that has failed leaves nothing in the cluster.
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
	limit=30s
	[ $n != 3 ] || limit=3s
	# With -o commit, the loss of mapped changes would stop the whole mount.
	[ $n != 2 ] || limit+=,commit=0
	"$MOUNT" -f -o timeout=$limit "$W/n$n/run/files.sock" "$W/m$n" 2>"$W/mount$n.log" &
	mounters[n]=$!
	wait_until 30 mountpoint -q "$W/m$n"
done

# The job's worker has left its parent and its process group, and writes its pid. If
# the test fails, the job ends with it.
cat >"$W/job" <<'END'
(setsid sh -c "$2; echo \$\$ >$1; exec tail --pid=$3 -f /dev/null" &)
tail --pid="$3" -f /dev/null
END
start_job() { # name, first command of the worker
	"$B/raftfs" -s "$W/n1/run/files.sock" lock "$TOP/$1" sh "$W/job" "$W/$1" "$2" $$ 2>"$W/$1.log" &
	locker=$!
	wait_until 30 test -s "$W/$1"
}
next_job_is_alone() { # name
	"$BESIDE" "$B/raftfs" -s "$W/n2/run/files.sock" lock -w 120s "$TOP/$1" test ! -e "/proc/$(cat "$W/$1")"
}

start_job passed :
kill -TERM $locker
next_job_is_alone passed
ok "after a signal the lock lasts until the whole job has ended" $?

start_job killed 'trap "" TERM'
{ kill -KILL $locker && wait $locker; } 2>/dev/null
next_job_is_alone killed &
after_killed=$!
start_job stopped 'trap "" TERM'
kill -STOP $locker
next_job_is_alone stopped &
after_stopped=$!

timeout 600 python3 tests/system/sessions/lock_faults.py silent "$W"/m{1,2} "${mounters[2]}" >"$W/silent"
ok "a mount stood still until its session had ended" $?
count_results "$W/silent"

wait $after_killed
ok "the job of a killed raftfs lock is gone before the next one begins" $?
wait $after_stopped
ok "so is the job of one that stands still" $?
kill -CONT $locker
wait $locker
[ $? = 3 ] && grep -q "the lock is lost" "$W/stopped.log"
ok "which then reports the loss" $?

read -ra node <<<"$(node_pids 3)"
timeout 600 python3 tests/system/sessions/lock_faults.py outage "$W"/m{1,3} "${node[@]}" >"$W/outage"
ok "a node stood still for longer than the time limit of its mount" $?
count_results "$W/outage"
