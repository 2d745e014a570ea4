#!/usr/bin/env bash
# A majority is lost for good: the node that is left goes on as a cluster of its
# own, with all its files, and takes new nodes in. What comes back of the old
# cluster has no part in it.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

members() { # N args...
	local n=$1
	shift
	timeout 60 "$BESIDE" "$B/raftfs" -c "$W/n$n/raftfs.conf" members "$@"
}
says() { # N text: in its status
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" status | grep -q "$2"
}
holds() { # N path file
	rfs "$1" -t 5 cat "$2" | cmp -s - "$3"
}

world 5 3
head -c 3000000 /dev/urandom >"$W/big"
start 1 2 3
wait_until 60 serving
rfs 2 put "$SELF" /small && rfs 3 put "$W/big" /big
wait_until 30 holds 1 /small "$SELF" && wait_until 30 holds 1 /big "$W/big"
ok "three nodes hold files" $?

members 1 rescue --give-up n2,n3 >"$W/refused" 2>&1
[ $? = 1 ] && grep -q "a majority of the nodes was connected" "$W/refused"
ok "while a majority is there nobody goes on alone" $?

crash 2
crash 3
report() { members 1 rescue >"$W/report" 2>&1 || grep -q "can go on" "$W/report"; }
wait_until 40 report
ok "when it is gone, the node tells what it holds" $?
grep -q "committed .*log entry" "$W/report" &&
	grep -q "acknowledged after the last entry" "$W/report" &&
	grep -q "Given up: n2, n3" "$W/report"
ok "what may be missing, and whom it gives up" $?
wait_until 10 says 1 "no quorum"
ok "without a confirmation nothing changes" $?
fails_as 1 'name all other members' members 1 rescue --give-up n2
ok "the confirmation names all others" $?

# The daemon dies as soon as it was asked. What it noted first makes it go on.
members 1 rescue --give-up n2,n3 >"$W/rescue" 2>&1 &
asked=$!
wait_until 10 grep -q "this node goes on alone" "$W/n1/log"
kill_daemon 1 raftd
wait "$asked"
ok "a node goes on alone, although its raftd is killed on the way" $?
wait_until 30 says 1 "healthy: 1 of 1 nodes"
ok "and is a healthy cluster of one" $?
holds 1 /small "$SELF" && holds 1 /big "$W/big"
ok "that has all files" $?
rfs 1 put "$SELF" /after
ok "and takes new ones" $?

start 4 5
members 1 add n4 --config "$W/n4/raftfs.conf" >/dev/null &&
	members 1 add n5 --config "$W/n5/raftfs.conf" >/dev/null
ok "two new nodes are taken in" $?
wait_until 30 holds 5 /big "$W/big" && wait_until 30 holds 4 /after "$SELF"
ok "and hold the files" $?

# Both old nodes are a majority of the old cluster: it goes on without mixing.
start 2
wait_until 30 says 2 "n1 is in another cluster now"
ok "a node that comes back is told why it has no part in it" $?
start 3
wait_until 60 serving 2 3
finds_no_file rfs 2 cat /after
ok "with the other one it is the old cluster, as it was" $?
stop 1
wait_until 60 serving 4 5
holds 4 /after "$SELF" &&
	wait_until 10 says 4 "degraded: 2 of 3 nodes"
ok "the new cluster needs none of them" $?
