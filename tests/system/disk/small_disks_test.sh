#!/usr/bin/env bash
# Two nodes have smaller disks than the one that takes the writes. Small files and
# metadata travel in the log, and must not use up the reserves of those two.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
needs_fuse

extra_conf='raft {
	segment = 8MiB
	snapshot_after = 4MiB
}
storage {
	reserve = 32MiB
	map = 1GiB
}'
world 3
for n in 2 3; do
	mount -t tmpfs -o size=96m,mode=700 raftfs-test "$W/n$n/data" || exit 1
	mounts+=("$W/n$n/data")
done
start 1 2 3
wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$W/m" && mkdir "$W/m/d"
ok "the cluster serves" $?

head -c 60000 /dev/urandom >"$W/small"
is_refused() { # command that takes a number
	for i in $(seq 1500); do "$1" "$i" || break; done 2>&1 | grep -qi 'no space left'
}
add_file() { rfs 1 put "$W/small" "/d/$1"; }
is_refused add_file
ok "small files are refused in time" $?
wait_until 10 grep -q 'storaged.*disk full' "$W/n3/log"
ok "n3 logs that it is full" $?
value=$(printf %060000d 0)
add_attribute() { : >"$W/m/d/a$1" && setfattr -n user.a -v "$value" "$W/m/d/a$1"; }
is_refused add_attribute
ok "so are attributes" $?
rfs 1 rm -r /d && wait_until 60 for_each has_room 2 3 && wait_until 20 rfs 1 put "$W/small" /again
ok "their removal makes room on all nodes" $?

# With room on a majority, the writes go on until n3 cannot apply them.
mount -o remount,size=512m "$W/n2/data" || exit 2
mount_tree "$W/n3/run/files.sock" "$W/m3" && wait_until 10 fallocate -l 200M "$W/m3/sparse" &&
	fails_as 1 'No space' fallocate -l 600M "$W/m3/sparse"
ok "fallocate on the small node goes by the room of the majority" $?
put_large() { head -c 20M /dev/urandom | rfs 3 put - /d/large; }
mount -o remount,size=128m "$W/n3/data" || exit 2 # a node fetches nothing into its reserve
rfs 1 mkdir /d && wait_until 30 put_large && wait_until 30 rfs 3 scrub
ok "n3 has all of a large file" $?
head -c 200M /dev/zero 2>/dev/null >"$W/n3/data/other"
for i in $(seq 100); do add_attribute "$i"; done
wait_until 30 grep -q 'no free space to apply' "$W/n3/log"
ok "n3 has no room for the next entries" $?
rfs 1 rm /d/large && wait_until 60 rfs 3 -t 2 stat /d/a100
ok "a later removal gives it room" $?
