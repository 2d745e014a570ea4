#!/usr/bin/env bash
# Data that programs write through a mount without closing the file reaches the
# cluster in time and in whole records, and the writer is told of failures.
# written.c checks it through two nodes; then with full disks; then without a
# cluster. reread.c checks that files which were read before are never shown as
# they were.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/chunks.sh
. tests/system/lib/chunks.sh

needs_fuse
not_promised commit "a hold joins them" "create, write, chmod, utimens and close"
not_promised attr_timeout "an open file shows changes late" "also while it stays open" \
	"no read finds less"

check() { # written|reread FOLDER [PROPERTIES]; $here, $there: other mounts
	local status
	mkdir "${here:-$W/m1}/$2"
	timeout 200 "$B/tests/system/programs/$1" "${here:-$W/m1}/$2" "${there:-$W/m2}/$2" \
		"${@:3}" >"$W/$2.out" 2>&1
	status=$?
	count_results "$W/$2.out"
	[ "$status" -le 1 ]
	ok "$1 came to its end: $2" $?
}

extra_conf='raft {
	segment = 8MiB
}
storage {
	reserve = 800MiB
	map = 1GiB
}'
world 3
for n in 2 3; do
	mount -t tmpfs -o size=8g,mode=700 raftfs-test "$W/n$n/data" || exit 1
	mounts+=("$W/n$n/data")
done
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
for n in 1 2; do
	mount_tree "$W/n$n/run/files.sock" "$W/m$n"
done
[ "${#mounts[@]}" = 4 ]
ok "the tree is mounted twice" $?
check reread again
check written plain
check written records records
for n in 1 2; do mount_tree "$W/n$n/run/files.sock" "$W/serial$n" sync_dio; done
here=$W/serial1 there=$W/serial2 check written serial sync_dio
umount "$W/serial"{1,2}

# For a mount in a pid namespace of its own, all callers have the thread id 0.
mkdir "$W/apart"
unshare --pid --fork --kill-child "$MOUNT" -f "$W/n1/run/files.sock" "$W/apart" &
apart=$!
wait_until 60 mountpoint -q "$W/apart"
here=$W/apart check written "records without thread ids" records
wait_until 60 umount "$W/apart" || kill -KILL "$apart"
wait "$apart"

# Lines cross page boundaries, where the kernel divides them.
fill() { # FILE: prints the bytes that write(2) accepted, those of a short write too
	python3 - "$1" <<-'EOF'
		import contextlib, sys
		count = 0
		for i in range(20):
		    with contextlib.suppress(OSError), open(sys.argv[1], 'ab', 0) as file:
		        count += file.write(b'%0999d\n' % i)
		print(count)
	EOF
}
mkdir "$W/m1/limited" && touch "$W/m1/limited/log" "$W/m1/owned" &&
	chown 4242 "$W/m1/owned" && sync "$W/m1/owned" &&
	rfs 1 quota set /limited bytes=8500 && rfs 1 quota set user=4242 bytes=8500
ok "a directory and a user get small quotas" $?
for file in limited/log owned; do
	count=$(fill "$W/m1/$file")
	[ "$count" -ge 8000 ] && [ "$count" -lt 20000 ] && [ "$(wc -c <"$W/m2/$file")" = "$count" ]
	ok "near the limit, a write that succeeds is in the file: $file, $count bytes" $?
done
rfs 1 quota clear /limited && rfs 1 quota clear user=4242 &&
	[ "$(fill "$W/m1/owned")" = 20000 ] && cat "$W/m1/owned" >/dev/null
ok "without the quota, writes and reads succeed again" $?

record_log 1
python3 - "$W/m1/few" <<-'EOF'
	import os, sys
	fd = os.open(sys.argv[1], os.O_CREAT | os.O_WRONLY, 0o600)
	os.write(fd, b'data')
	os.fchmod(fd, 0o644)
	os.utime(fd, (5, 5))
	os.close(fd)
EOF
# Access times and renewals of sessions enter the log at any time.
ino=$(stat -c %i "$W/m1/few")
entries=$(entries "create \"few\"|(write|setattr) $ino:")
[ "$entries" = 3 ] && [ "$(stat -c '%a %s %Y' "$W/m2/few")" = "644 4 5" ]
ok "create, write, chmod, utimens and close take three entries ($entries)" $?

# The mount reads the node's chunk files itself.
damage() { # FOLDER: one byte of each chunk in it
	chunk_slots "$1" | while read -r chunk offset _; do
		printf x | dd of="$chunk" bs=1 seek=$((offset + 50000)) conv=notrunc status=none
	done
}
head -c 3000000 /dev/zero >"$W/zeros"
cp "$W/zeros" "$W/m2/zeros" && damage "$W/n1/data" && cmp "$W/zeros" "$W/m1/zeros"
ok "damage on the node of the mount reaches no reader" $?

# A disk no larger than the reserve stays full, whatever its node deletes.
resize() { mount -o "remount,size=$1" "$W/n2/data" && mount -o "remount,size=$1" "$W/n3/data"; }
export DISK_A=$W/n2/data DISK_B=$W/n3/data SMALL=size=800m LARGE=size=8g
properties=full
if in_mode commit; then
	properties=full-fast
	# After a large file, a mount sends the next one as deposits.
	mount_tree "$W/n1/run/files.sock" "$W/depositing" && mkdir "$W/depositing/top" && burst "$W/depositing/top" &&
		cp "$W/zeros" "$W/depositing/top"
	here=$W/depositing/top there=$W/m2/top check written deposits-without-room $properties
	resize 8g && wait_until 60 for_each has_room 2 3 && umount "$W/depositing"
fi
check written without-room $properties
says_full() { status_of "$1" | grep -qE '"disk_full": *true'; }
wait_until 60 says_full 2 && wait_until 60 says_full 3
ok "two of three disks are full" $?
resize 8g
wait_until 60 for_each has_room 2 3
ok "they have room again" $?

# A program holds a file open with a line in it that no cluster can take.
mkdir "$W/m3"
"$MOUNT" -f -o timeout=2s "$W/n1/run/files.sock" "$W/m3" \
	2>"$W/mount.log" &
mount=$!
wait_until 60 mountpoint -q "$W/m3"
exec 5>>"$W/m3/open"
crash 2
crash 3
echo "a line" >&5
kill -TERM "$mount"
wait "$mount"
ok "a mount without a cluster ends when it is told to" $?
grep -q "latest writes may be lost" "$W/mount.log"
ok "and says that data was lost" $?
exec 5>&-
umount -l "$W/m3" 2>/dev/null
true
