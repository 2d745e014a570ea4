#!/usr/bin/env bash
# Every node answers reads by itself: counted on the followers, judged while clients
# write on all nodes, a follower stands still, and the leader is killed.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

history=$B/tests/system/programs/history
world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
rfs 1 mkdir /d

# The first read asks the leader and brings the lease; those right after it need
# nobody. raftd of a follower allows none itself, so all counted are by the page.
reads_here() {
	local before
	before=$(reads_by_lease "$follower")
	leads "$follower" && return 1
	rfs "$follower" ls / /d / /d / /d / /d >/dev/null
	[ "$(reads_by_lease "$follower")" -gt "$before" ]
}
for follower in 1 2 3; do
	leads "$follower" && continue
	wait_until 20 reads_here
	ok "n$follower, a follower, answers reads by its lease" $?
done

# Each of these reads finds the lease past its half. On a busy host, elections and
# records of absent nodes may add a few entries.
entries=$(number 1 last_index) reads=0
while [ "$reads" -lt 40 ] && rfs $((reads % 3 + 1)) stat /d >/dev/null; do
	reads=$((reads + 1))
	sleep 0.03
done
entries=$(($(number 1 last_index) - entries))
[ "$reads" = 40 ] && [ "$entries" -lt 30 ]
ok "$reads reads add $entries entries to the log" $?

"$history" run "$W/history" 900 12 "$W"/n{1,2,3}/run/files.sock \
	2>"$W/history.log" &
clients=$!
any_leader() { leader_by 1 || leader_by 2 || leader_by 3; }
settle() { wait_until 5 any_leader; }
for round in 1 2 3; do
	sleep 1
	settle && node=$(($(any_leader) % 3 + 1)) && pause "$node" raftd
	ok "round $round: raftd of a follower stands still" $?
	sleep 1
	resume "$node"
	sleep 2
	settle && kill_daemon "$(any_leader)" raftd
	ok "raftd of the leader killed" $?
	sleep 2
done
finish "$clients"
ok "all clients end, and every node shows every register" $?
cat "$W/history.log"
"$history" check "$W/history" >"$W/verdict"
status=$?
ok "$(tail -n 1 "$W/verdict")" "$status"
head -n 20 "$W/verdict"
granted=$(for n in 1 2 3; do
	number "$n" reader_leases
done | awk '{ sum += $1 } END { print sum }')
[ "$granted" -gt 10 ]
ok "leaders granted $granted reader leases" $?
