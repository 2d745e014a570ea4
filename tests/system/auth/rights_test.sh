#!/usr/bin/env bash
# What ordinary users may do, decided when their change is applied.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

timeout 500 "$B/tests/system/programs/sticky" "$(sockets_from 1)" 60 \
	>"$W/sticky.out" 2>"$W/sticky.err"
status=$?
cat "$W/sticky.err"
count_results "$W/sticky.out"
ok "both processes came to their end" "$status"

as_user() { setpriv --reuid 1002 --regid 1002 --clear-groups "$@"; }
rfs 1 mkdir -m 744 /listed && rfs 1 mkdir /listed/dir &&
	as_user "$B/raftfs" -s "$W/n1/run/files.sock" ls -l "$TOP/listed" |
	grep -q '^d?.* dir$'
ok "a directory that may be listed but not searched shows its names" $?

mkfifo "$W/ask"
timeout 500 "$B/tests/system/programs/numbers" "$(sockets_from 1)" "$(sockets_from 2)" \
	<"$W/ask" >"$W/numbers.out" 2>"$W/numbers.err" &
numbers=$!
exec 7>"$W/ask"
wait_until 60 grep -q ready "$W/numbers.out"
ok "a user has looked up what it may reach" $?
crash 2
echo >&7
wait "$numbers"
status=$?
exec 7>&-
cat "$W/numbers.err"
grep -v ready "$W/numbers.out" >"$W/numbers.said"
count_results "$W/numbers.said"
ok "the user came to its end" "$status"
start 2

# A file system of the host to compare with; not tmpfs, which differs.
needs_fuse
mkdir "$W/local"
not_promised attr_timeout "the mount shows their changes late" \
	"* operations by library" "* operations by command"
mount_tree "$(sockets_from 1)" "$W/m1" && mkdir "$W/m1/rights"
ok "the tree is mounted" $?
timeout 900 "$B/tests/system/programs/rights" "$W/local" "$W/m1/rights" \
	"$W/n1/run/files.sock" "$B/raftfs" >"$W/rights.out" 2>"$W/rights.err"
status=$?
head -n 60 "$W/rights.err"
count_results "$W/rights.out"
[ "$status" -le 1 ]
ok "the comparison came to its end" $?
