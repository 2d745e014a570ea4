#!/usr/bin/env bash
# A node on btrfs: the larger reserve, and what status says when another program takes the last block (D25).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

world 1
data=$W/n1/data
truncate -s 20G "$W/n1/image" && mkfs.btrfs -q "$W/n1/image" >/dev/null || exit 1
mount -o loop "$W/n1/image" "$data" || { skip btrfs "this kernel cannot mount it" && exit; }
mounts+=("$data")
free_mib() { df -m --output=avail "$data" | tail -n 1; }
keeps_mib() { # MiB
	local kept=$(($(free_mib) - $(rfs 1 df --json | jq '.free_bytes / 1048576 | floor')))
	((kept >= $1 - 2 && kept <= $1 + 2))
}
echo 'storage.reserve = 64MiB' >>"$W/n1/raftfs.conf"
start 1
wait_until 60 serving && wait_until 10 keeps_mib 64
ok "a reserve that is set stays, even at its default" $?
stop 1
sed -i '$d' "$W/n1/raftfs.conf"
start 1
wait_until 60 serving && wait_until 10 keeps_mib 205 && rfs 1 put "$SELF" /first && rfs 1 put "$SELF" /second
ok "otherwise it is a hundredth of the disk" $?

# The allocated blocks stay holes in the image.
take() { fallocate -l "$1" "$(mktemp "$data/otherXXXX")" 2>/dev/null; } # size
leaves_mib() { (($(free_mib) <= $1 + 8)) || { take $(($(free_mib) - $1))M && false; }; }
wait_until 20 leaves_mib 150 && wait_until 20 status_says 1 'removing works' &&
	rfs 1 put "$SELF" /refused 2>&1 | grep -qi 'no space' && rfs 1 rm /first
ok "within it, data is refused and removing works" $?

is_stuck() {
	sync -f "$data"
	for size in 64M 8M 1M 64K 4K; do while take $size; do :; done; done
	status_says 1 'its log cannot be written'
}
wait_until 30 is_stuck && ! grep 'removing works' "$W/status.1" && grep -q 'delete files of other programs' "$W/status.1"
ok "without a free block, status promises no removal" $?
rm "$data"/other* && sync -f "$data" && wait_until 60 rfs 1 rm /second && wait_until 30 rfs 1 put "$SELF" /again &&
	wait_until 30 has_room 1
ok "its advice works, without a restart" $?
