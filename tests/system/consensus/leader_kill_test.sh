#!/usr/bin/env bash
# kill -9 of the leader's raftd, again and again, under a writer on every node:
# no acknowledged write is lost, none happens twice.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

load 8
for round in 1 2 3 4; do
	sleep 2
	leader=$(await_leader $((round % 3 + 1)))
	[ -n "$leader" ] && kill_daemon "$leader" raftd
	ok "round $round: raftd of the leader, n${leader:-?}, killed" $?
done
prove_load
ok "nothing acknowledged is lost, on any node" $?
