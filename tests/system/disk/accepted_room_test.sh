#!/usr/bin/env bash
# The disks fill while closed files are still in a mount with -o commit (D21, H18).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
needs_fuse

# The disks are filled while two storaged are paused, which can take long on a busy host.
extra_conf='supervisor { watchdog = 0 }'
world 3
for n in 1 2 3; do
	mount -t tmpfs -o size=600m,mode=700 raftfs-test "$W/n$n/data" || exit 1
	mounts+=("$W/n$n/data")
done
start 1 2 3
has_risen() { [[ $(rfs 1 status) == *'cluster version 33'* ]]; }
# The mount accepts 512 KiB at once, however slow the cluster has been before (H18).
head -c 400000 /dev/urandom >"$W/source"
mkdir "$W/"{mnt,other} && mounts+=("$W/"{mnt,other})
mount_it() {
	in_node 1 "$MOUNT" -f -o commit=30,timeout=60 "$W/n1/run/files.sock" "$W/mnt" 2>"$W/mnt.log" &
	wait_until 20 mountpoint -q "$W/mnt"
}
wait_until 60 serving && wait_until 30 has_risen && mount_it &&
	in_node 2 "$MOUNT" -o commit=0 "$W/n2/run/files.sock" "$W/other"
ok "a node has a mount with -o commit" $?

leave_free() { # MiB, on each node
	local n
	for n in 1 2 3; do
		fallocate -l $(($(df --output=avail -B1 "$W/n$n/data" | tail -n 1) - ($1 << 20))) \
			"$W/n$n/data/ballast" || return
	done
}

# No majority can store the file "new" before the disks are full. The earlier files have over 1 MiB
# together, so the mount sends the data of "new" as a deposit, and not in the log.
copy_and_fill() { # directory, MiB to leave
	local name status
	make_leader 1 && mkdir -p "$W/mnt/$1/trash" && touch "$W/mnt/$1/"{junk,trash/junk} &&
		burst "$W/mnt/$1"{/trash,} || return
	for name in old older oldest; do cp "$W/source" "$W/mnt/$1/$name" || return; done
	# The read of a large file waits for its commit.
	cmp "$W/source" "$W/mnt/$1/oldest" || return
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

rm "$W"/n?/data/ballast && umount "$W/mnt" && wait_until 30 shows_room &&
	head -c 120M /dev/urandom >"$W/large" && rfs 1 put "$W/large" /large && mount_it &&
	copy_and_fill second 16 && wait_until 30 grep -q 'written files wait in this mount' "$W/mnt.log"
ok "without the reserve, the mount says that the file waits" $?
timeout 20 cmp "$W/source" "$W/mnt/first/new" && timeout 20 cmp "$W/source" "$W/mnt/second/older" &&
	timeout 20 ls -l "$W/mnt" "$W/mnt/first" >/dev/null && timeout 20 df "$W/mnt" >/dev/null
ok "the mount reads all that has no unsent change (H24)" $?
(cd "$W/mnt" && timeout 20 setpriv --reuid 77 cat second/older) | cmp - "$W/source"
ok "so does another user, whose path needs the ACL of the changed directory" $?
! timeout 20 mkdir "$W/mnt/second/more" 2>"$W/error" && grep -q 'No space left' "$W/error"
ok "it refuses new names" $?
timeout 20 rm "$W/mnt/second/older" && ! rfs 2 -t 60 rm /second/older 2>"$W/error" && grep -qi 'no such' "$W/error"
ok "it removes a file beside the waiting one" $?
rfs 2 -t 60 rm /second/old && timeout 60 rm -r "$W/other/second/"{junk,trash}
ok "another host's removals there need not wait for room (H22, H26)" $?
! timeout 2 ls "$W/other/second" && ! rfs 2 -t 1 cat /second/oldest 2>"$W/error" && grep -q 'unsent changes' "$W/error"
ok "its other reads wait" $?
timeout 20 cmp "$W/source" "$W/mnt/second/oldest" && timeout 20 rm "$W/mnt/large" && wait_until 60 has_arrived second
ok "a removal on the mount makes room, and the file arrives" $?
