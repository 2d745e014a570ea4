#!/usr/bin/env bash
# Removing files frees their space, whatever has filled the disk. The metadata is
# larger than the reserve.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
needs_fuse

extra_conf='raft {
	segment = 8MiB
	snapshot_after = 4MiB
}
storage {
	reserve = 8MiB
	map = 1GiB
}'
world 1
data=$W/n1/data
mount -t tmpfs -o size=128m,nr_inodes=400,mode=700 raftfs-test "$data" || exit 1
mounts+=("$data")
start 1
wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$W/m1"
ok "the node serves" $?

add_metadata() { # directory, number of attributes of 60 kB
	mkdir "$W/m1/$1" && python3 - "$W/m1/$1" "$2" <<-'EOF'
		import os, sys
		for i in range(int(sys.argv[2])):
		    os.mknod(f'{sys.argv[1]}/{i}')
		    os.setxattr(f'{sys.argv[1]}/{i}', 'user.a', bytes(60000))
	EOF
}
put() { head -c "$2" /dev/urandom | rfs 1 put - "$1"; }
frees() { rfs 1 rm -r "$1" && wait_until 40 put /probe 2M && rfs 1 rm /probe; }
add_metadata meta 170
ok "10 MB of metadata go in" $?

rfs 1 mkdir /large
for ((i = 0; i < 64; i++)); do put /large/$i 2M || break; done
expect_fault DISK_FULL n1
unused=$(find "$data/storaged/chunks/00" -type d -empty) && [ -z "$unused" ]
ok "no empty directory takes one of the few inodes" $?
frees /large
ok "file data has filled the disk, and gives its space back" $?
blanks=$(find "$data/storaged/chunks/tmp" -name 'blank.*') && [ -z "$blanks" ]
ok "no blank takes one of the few inodes" $?

add_metadata more 3000 2>&1 | grep -q 'No space left'
ok "metadata that would fill the disk is refused" $?
rfs 1 mute DISK_SLOW >/dev/null
ok "a fault can still be muted" $?
frees /more
ok "and gives its space back" $?

fill_blocks() { head -c 200M /dev/zero >>"$data/other/blocks"; }
fill_inodes() { touch "$data"/other/"$RANDOM".{1..400}; }
lacks_blocks() { all_say 'n1: disk full' && ! grep 'too few inodes' "$W/status.1"; }
lacks_inodes() { all_say 'n1: disk full: too few inodes'; }
for kind in blocks inodes; do
	wait_until 40 put /large 24M && wait_until 20 has_room 1 && mkdir "$data/other"
	ok "the node has room before the $kind run out" $?
	fill_$kind 2>/dev/null
	expect_fault DISK_FULL n1
	wait_until 10 lacks_$kind && fails_as 1 'no space' put /refused 2M
	ok "another program takes all $kind: status names the cause, and data is refused" $?
	stop 1
	fill_$kind 2>/dev/null
	start 1
	wait_until 60 serving && crash 1
	ok "the node starts without free $kind" $?
	fill_$kind 2>/dev/null
	start 1
	wait_until 60 serving && frees /large
	ok "it does so after a crash too, and frees space" $?
	rm -r "$data/other"
done
