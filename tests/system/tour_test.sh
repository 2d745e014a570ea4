#!/usr/bin/env bash
# First steps of a new user: make says which packages are missing, the tour works
# again after its cluster has lost its first node, and hints name a program that
# the user can call.
# shellcheck source=tests/system/small.sh
. "$(dirname "$0")/small.sh"
PORT=$((23500 + $$ % 1000 * 3))

CC='gcc -nostdinc' sh tests/deps-found.sh 2>"$W/err"
[ $? -eq 1 ] && grep -q 'missing <.*>. Run: make deps' "$W/err"
ok "make names what is missing, and the command that installs it" $?
sh tests/deps-found.sh 2>"$W/err"
ok "and nothing when all is there" $?

mkdir "$W/tree"
echo '#define A 1' >"$W/tree/a.h"
tour() {
	B=$B ONCE=1 RAFTFS_RUN="$W/run" TREE="$W/tree" PORT=$PORT \
		bash contrib/tour.sh >"$W/err" 2>&1
}
tour
ok "the tour" $?
raftfs cluster up --dir "$W/run" >"$W/out" 2>"$W/err"
grep -q '^  raftfs -d' "$W/out"
ok "hints name the program that is in PATH" $?
for _ in $(seq 100); do # a monitor may start after the cluster is up
	[ "$(grep -c http: "$W/out")" != 3 ] || break
	raftfs cluster up --dir "$W/run" >"$W/out" 2>"$W/err"
done
curl -fsS --noproxy '*' "$(awk '/n2 +http:/ { print $2 }' "$W/out")metrics" 2>"$W/err" |
	grep -q '^raftfs_up{node="n2"'
ok "each node has a page of its own, at the printed address" $?
raftfs cluster remove n1 --dir "$W/run" >"$W/out" 2>"$W/err"
ok "its first node is removed" $?
tour
ok "the tour again, on the other nodes" $?
grep -q FAILED "$W/err"
ok "with all its data" $((! $?))
PATH=/usr/bin:/bin "$B/raftfs" cluster up --dir "$W/run" >"$W/out" 2>"$W/err"
grep -q "^  $B/raftfs -d" "$W/out"
ok "hints name a program that is not in PATH by its path" $?
