#!/usr/bin/env bash
# A running cluster moves its data to the store, takes a new node in, and brings
# the data back.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
needs_fuse

LARGE=24000000
SMALL=3000
SMALL_FILES=$(seq -f small%g 40)

has_all() { # N
	rm -rf "$W/got"
	rfs "$1" get -r /tree "$W/got" >/dev/null && diff -r "$W/tree" "$W/got"
}
data_kib() { du -sck "$W/n$1"/data/storaged/chunks | awk 'END { print $1 }'; }
has_no_chunks() { [ "$(data_kib "$1")" -lt $((LARGE / 4096)) ]; }
has_read_store() { [ "$(objects_field "$1" downloaded_bytes)" -ge $LARGE ]; }
is_off() { objects_is "$1" mode off; }
is_empty() { s3_list >"$W/listed" && [ ! -s "$W/listed" ]; }

world 4 3
"$B/raftfs" keygen "$W/client.key" | grep 'key *=' >"$W/client.line"
for n in 1 2 3 4; do
	echo "client far { $(cat "$W/client.line") allow = rw:/ squash = none }" >>"$W/n$n/raftfs.conf"
done
start 1 2 3
start_store
mkdir "$W/tree"
content large $LARGE >"$W/tree/large"
for name in $SMALL_FILES; do content "$name" $SMALL >"$W/tree/$name"; done
wait_until 60 serving && rfs 1 put -r "$W/tree" /tree >/dev/null
ok "a cluster without a store holds files" $?

objects_conf='cache = 0
checkpoint_interval = 1s'
use_store 1 2 3 4
kill -HUP "${supervisor_pid[@]}"
turn_on 2
ok "the store is turned on while the cluster runs" $?
objects 1 check >"$W/check" && grep -q "^ok *ask the node's" "$W/check" &&
	grep -q '^ok *put the largest' "$W/check" && ! grep '^note' "$W/check"
ok "the daemon runs the check, with the largest object" $?
wait_until 20 for_each is_cold 1 2 3 && wait_until 10 for_each has_no_chunks 1 2 3
ok "the earlier data is uploaded, and leaves the disks" $?
objects_is 1 stored_bytes $((LARGE + 40 * SMALL)) && [ "$(data_objects | wc -l)" -lt 20 ]
ok "all bytes are stored, and small files share objects" $?
for_each has_all 1 2 3 && has_read_store 1
ok "each node reads large and small files that no disk has" $?

mount_tree "$W/n1/run/files.sock" "$W/lease" lease &&
	mount_tree "$W/n2/run/files.sock" "$W/commit" commit=5 &&
	diff -r "$W/tree" "$W/lease/tree" && diff -r "$W/tree" "$W/commit/tree"
ok "so do mounts with lease and with commit=" $?
for tree in "$W/tree" "$W/commit/tree"; do
	content patch 5000 | dd of="$tree/large" bs=5000 seek=1000 conv=notrunc,fsync status=none
	content more 100 | dd of="$tree/small1" oflag=append conv=notrunc,fsync status=none
done
wait_until 20 for_each is_cold 1 2 3 && diff -r "$W/tree" "$W/lease/tree"
ok "files in the store are changed in place" $?
umount "$W/lease" "$W/commit"

{
	printf '%s\n' 'self = far' 'cluster { id = "system-test" }' "key_file = \"$W/client.key\""
	sed -n '/^node /,/^}/p; /^client far /p' "$W/n1/raftfs.conf"
} >"$W/client.conf"
in_hub timeout 60 "$B/raftfs" -c "$W/client.conf" cat /tree/large | cmp - "$W/tree/large"
ok "a remote client reads from the store through a node" $?

rfs 1 mkdir /limited && rfs 1 quota set /limited bytes=3MiB >/dev/null &&
	put_file 1 /limited/first 2000000 && wait_until 20 is_cold 1 &&
	! put_file 1 /limited/second 2000000 2>"$W/refused" && grep -qi quota "$W/refused"
ok "a quota counts data that is only in the store" $?

start 4
timeout 120 "$B/raftfs" -c "$W/n1/raftfs.conf" members add n4 --config "$W/n4/raftfs.conf" \
	>/dev/null && wait_until 20 reaches_store 4 &&
	has_no_chunks 4 && objects_is 4 downloaded_bytes 0
ok "a new node votes without a copy of the stored data" $?
has_all 4
ok "and reads all files" $?

# Without a store, the data cannot come back, and a command that waited would not end.
in_node 3 nft add rule inet cut loss ip saddr "10.77.7.$STORE" drop &&
	objects 3 off --no-wait >/dev/null && ! is_off 3
ok "off --no-wait returns before the data is back" $?
heal
objects 3 off >/dev/null && wait_until 30 for_each is_off 1 2 3 4 && wait_until 10 is_empty
ok "the store is turned off, and the bucket is empty" $?
kill_store
for_each has_all 1 2 3 4 && ! has_no_chunks 1 && ! has_no_chunks 2 && ! has_no_chunks 3 &&
	! has_no_chunks 4
ok "each node has all data again" $?
! grep -F "$SECRET_KEY" "$W"/n?/log
ok "no log shows the secret key" $?
