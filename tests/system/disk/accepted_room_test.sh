#!/usr/bin/env bash
# The disks fill while closed files are still in a mount with -o commit (D21, H18).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
needs_fuse

world 3
for n in 1 2 3; do
	mount -t tmpfs -o size=600m,mode=700 raftfs-test "$W/n$n/data" || exit 1
	mounts+=("$W/n$n/data")
done
start 1 2 3
has_risen() { [[ $(rfs 1 status) == *'cluster version 30'* ]]; }
head -c 900000 /dev/urandom >"$W/source"
mkdir "$W/mnt" && mounts+=("$W/mnt")
mount_it() {
	in_node 1 "$MOUNT" -f -o commit=30,timeout=60 "$W/n1/run/files.sock" "$W/mnt" 2>"$W/mnt.log" &
	wait_until 20 mountpoint -q "$W/mnt"
}
wait_until 60 serving && wait_until 30 has_risen && mount_it
ok "a node has a mount with -o commit" $?

leave_free() { # MiB, on each node
	local n
	for n in 1 2 3; do
		fallocate -l $(($(df --output=avail -B1 "$W/n$n/data" | tail -n 1) - ($1 << 20))) \
			"$W/n$n/data/ballast" || return
	done
}

# No majority can store the file before the disks are full. Earlier files begin the stream.
copy_and_fill() { # directory, MiB to leave
	local name status
	make_leader 1 && mkdir "$W/mnt/$1" && burst "$W/mnt/$1" || return
	for name in old older oldest; do cp "$W/source" "$W/mnt/$1/$name" || return; done
	pause 2 storaged && pause 3 storaged &&
		timeout 20 cp "$W/source" "$W/mnt/$1/new" && leave_free "$2"
	status=$?
	resume 2 && resume 3 && return $status
}
shows_room() { for_each has_room 1 2 3 && rfs 1 put "$W/source" /probe && status_says 1 ^healthy; }
has_arrived() { sync "$W/mnt/$1" && rfs 2 cat "/$1/new" | cmp - "$W/source"; } # directory

copy_and_fill first 56
ok "a file is closed, and then only the reserve is free" $?
! rfs 1 put "$W/source" /refused 2>"$W/error" && grep -q 'no space left' "$W/error"
ok "new data is refused" $?
rfs 2 -t 60 rm /first/old && has_arrived first
ok "the closed file arrives, so a removal beside it stops nothing" $?

rm "$W"/n?/data/ballast && umount "$W/mnt" && wait_until 30 shows_room && mount_it &&
	copy_and_fill second 16 && wait_until 30 grep -q 'written files wait in this mount' "$W/mnt.log"
ok "without the reserve, the mount says that the file waits" $?
rfs 2 -t 60 rm /second/old
ok "a removal beside it need not wait for room (H22)" $?
rm "$W"/n?/data/ballast && has_arrived second
ok "the file arrives when there is room" $?
