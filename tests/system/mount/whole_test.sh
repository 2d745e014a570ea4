#!/usr/bin/env bash
# Operations that go beyond reading and writing files, through two nodes at once.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
not_promised remote "access times are not updated" "reading sets the access time"

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
for n in 1 2; do
	mkdir "$W/m$n"
	"$MOUNT" "$(sockets_from $n)" "$W/m$n" && mounts+=("$W/m$n")
done
[ "${#mounts[@]}" = 2 ]
ok "the tree is mounted twice" $?

mkdir "$W/m1/whole"
RAFTFS_SOCKET=$(sockets_from 3) timeout 300 "$B/tests/system/programs/whole" \
	"$W/m1/whole" "$W/m2/whole" >"$W/whole.out" 2>&1
status=$?
count_results "$W/whole.out"
[ "$status" -le 1 ]
ok "the program came to its end" $?

mkdir "$W/m3" && "$MOUNT" -o noatime "$(sockets_from 3)" "$W/m3" &&
	mounts+=("$W/m3") && echo x >"$W/m3/f" &&
	touch -d @1000 "$W/m3/f" && cat "$W/m3/f" >"$W/read"
sleep 2
[ "$(stat -c %X "$W/m2/f")" = 1000 ]
ok "with noatime reading sets no access time" $?

head -c 20000000 /dev/urandom >"$W/m1/large"
record_log 1
cp "$W/m1/large" "$W/m1/copy" && cmp "$W/m1/large" "$W/m2/copy"
ok "cp copies a file" $?
[ "$(entries "copy 20000000 bytes at 0 of")" -gt 0 ]
ok "without its data" $?

stop 1 2 3
start 1 2 3
wait_until 60 serving
ok "all nodes are restarted" $?
cmp "$W/m2/large" "$W/m1/copy" && rm "$W/m1/large" && sync "$W/m2/copy" &&
	[ "$(wc -c <"$W/m2/copy")" = 20000000 ]
ok "the copy outlives what it was copied from" $?
