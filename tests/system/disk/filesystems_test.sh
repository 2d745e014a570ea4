#!/usr/bin/env bash
# Nodes on real ext4, XFS and btrfs. Two disks drop and return, another program fills
# each leader's disk in turn, and at last small files fill all of them.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

extra_conf='raft {
	segment = 8MiB
	snapshot_after = 4MiB
}
storage {
	reserve = 32MiB
	map = 1GiB
}'
types=([1]=ext4 xfs btrfs)
options=([2]=nouuid)
attach() { mount -o "loop,${options[$1]:-rw}" "$W/n$1/image" "$W/n$1/data"; }
free_mib() { df -m --output=avail "$W/n$1/data" | tail -n 1; }
world 3
for n in 1 2 3; do
	truncate -s 384M "$W/n$n/image" && "mkfs.${types[n]}" -q "$W/n$n/image" >/dev/null || exit 1
	attach $n || { skip "${types[n]}" "this kernel cannot mount it" && exit; }
	mounts+=("$W/n$n/data")
done
start 1 2 3
mkdir "$W/src"
head -c 9000000 /dev/urandom | split -b 60000 -d -a 3 - "$W/src/"
put() { rfs "$1" put -r "$W/src" "$2" >/dev/null; } # N path
has() { rm -rf "$W/got" && rfs "$1" get -r "$2" "$W/got" >/dev/null && diff -r "$W/src" "$W/got"; }

has_state() { grep -qa last-file "$W/n$1/data/storaged/state.mdb"; }
# The kernel has written the state back, but not the packs. The node gets a copy of
# its image, because another mount namespace may keep the dead file system.
drop() { # N
	local image=$W/n$1/image
	find "$W/n$1/data/storaged" -type f ! -path '*/packs/*' -exec sync {} + &&
		xfs_io -x -c shutdown "$W/n$1/data" && wait_until 10 umount "$W/n$1/data" &&
		cp --sparse=always "$image" "$image.new" && mv "$image.new" "$image" && attach "$1"
}
wait_until 60 serving && rfs 1 put "$SELF" /last-file && wait_until 20 for_each has_state 1 2 &&
	for_each crash 1 2 3 && for_each drop 1 2
ok "two disks drop and return, without a reboot" $?
start 1 2
wait_until 60 serving && rfs 1 cat /last-file | cmp - "$SELF"
ok "they have an acknowledged file" $?
start 3

fill() { # N
	fallocate -l $(($(free_mib "$1") - 8))M "$W/n$1/data/other" &&
		! cat /dev/zero 2>/dev/null >>"$W/n$1/data/other"
}
for n in 1 2 3; do
	other=$((n % 3 + 1))
	wait_until 40 all_say ^healthy && make_leader $n && fill $n &&
		put $other /a$n && put $other /b$n && put $other /c$n && rfs $other rm -r /a$n /b$n
	ok "the leader's ${types[n]} is full, and the cluster writes more than its log holds" $?
	crash $n
	start $n
	rm "$W/n$n/data/other"
	wait_until 60 all_say ^healthy && has $n /c$n
	ok "with room, the restarted node catches up" $?
done

for n in 1 2 3; do fallocate -l $(($(free_mib $n) - 60))M "$W/n$n/data/other"; done
for ((i = 0; i < 20; i++)); do put 3 /t$i 2>"$W/error" || break; done
grep -qi 'no space' "$W/error"
ok "small files fill the disks" $?
pack_bytes() { du -cb "$W/n$1"/data/storaged/packs/*.pack | awk 'END { print $1 }'; }
has_shrunk() { [ "$(pack_bytes "$1")" -lt $((before[$1] - 3000000)) ]; }
before=([1]="$(pack_bytes 1)" "$(pack_bytes 2)" "$(pack_bytes 3)")
rfs 3 rm /{c1,c2,c3,t0,t1}/{000..149..6} && wait_until 30 for_each has_shrunk 1 2 3 &&
	wait_until 20 rfs 3 put "$SELF" /again
ok "a sixth of them gives its space back on each file system" $?
