#!/usr/bin/env bash
# Scattered writes need few commits, and other nodes see what was read back: see write_cache.py.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
not_promised attr_timeout "the first mount shows changes late" "a write elsewhere"
world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
mkdir "$W/m1"
mounts+=("$W/m1")
"$MOUNT" -f "$(sockets_from 1)" "$W/m1" 2>"$W/mount.log" &
mount_pid=$!
wait_until 30 mountpoint -q "$W/m1" && mount_tree "$(sockets_from 2)" "$W/m2"
ok "the tree is mounted twice" $?
[ "$failed" = 0 ] || exit

timeout -k 5 240 python3 tests/system/mount/write_cache.py "$W/m1" "$W/m2" "$mount_pid" \
	"$B/raftfs" -s "$W/n1/run/files.sock" log --since -1h >"$W/out" 2>&1
status=$?
kill -CONT "$mount_pid"
count_results "$W/out"
ok "the checks came to their end" $status
fusermount3 -u "$W/m1" && wait "$mount_pid"
ok "the mount ends in good order" $?
