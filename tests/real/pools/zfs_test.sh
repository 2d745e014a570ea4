#!/usr/bin/env bash
# A node on OpenZFS: the recipe's dataset, the reserve of 1 %, and full pools. ZFS needs free blocks
# even for an overwrite, and counts new data only seconds later (D25).
# shellcheck source=tests/real/pools/node.sh
. "$(dirname "$0")/node.sh"

# The properties are those that Proxmox's installer sets.
make_pool() { zpool create -o cachefile=none -o ashift=12 -O compression=on -O relatime=on rpool "$1"; } # device
show_status() { sed 's/^/# /' "$W/status.1"; }

# One stream without syncs of its own, as fast as the guest can.
copy_is_refused() {
	local i
	for i in {1..64}; do content "$i" || break; done 2>/dev/null |
		dd of="$M/large" bs=1M iflag=fullblock conv=fsync status=none 2>"$W/dd"
	grep -q 'No space left' "$W/dd" || { cat "$W/dd" && false; }
}

fill_and_empty() { # where
	local promised_mib
	promised_mib=$(room_mib)
	copy_is_refused
	step "$1: a fast copy ends with ENOSPC" $?
	echo "# df had shown $promised_mib MiB, and $(($(stat -c %s "$M/large") >> 20)) were written"
	zpool sync rpool
	echo "# ZFS has $(disk_mib avail) MiB left, and raftfs offers $(room_mib)"
	wait_until 10 status_says 1 DISK_FULL && grep -q 'removing works' "$W/status.1" && is_intact kept
	ok "$1: status says that the disk is full and that removing works; reading works" $?
	show_status
	rm "$M/large" && wait_until 30 has_mib $((promised_mib - 24)) && write_file again && is_intact again &&
		rm "$M/again" && wait_until 30 is_healthy
	step "$1: rm works, the room returns, and writing works" $?
}

# ZFS may find more room after a transaction group.
fill_other_dataset() {
	local size
	for size in 1M 128K 4K; do
		while dd if=$SAMPLE of="$(mktemp -u /rpool/other/XXXXXXXX)" bs=$size count=16 status=none; do :; done
		zpool sync rpool
	done 2>/dev/null
	(($(zfs get -Hpo value available rpool/other) < 1 << 20))
}

echo "# OpenZFS $(cat /sys/module/zfs/version)"
make_pool /dev/vdb1 && follow_recipe 2 && [ "$(findmnt -no FSTYPE $DISK)" = zfs ] && begin_node
step "a node starts on the recipe's dataset" $?
wait_until 10 keeps_mib 2048
ok "its reserve is 1 %: $kept_mib MiB" $?
follow_recipe 3 '^zfs' && wait_until 20 keeps_mib 2560 && has_mib 250000
ok "the dataset grows under the node, and the reserve with it: $kept_mib MiB" $?

# A reservation stands in for most of the other data.
zfs create -o refreservation=$(($(zfs get -Hpo value available rpool) - (24 << 20))) rpool/ballast &&
	zfs create rpool/other && fill_other_dataset && write_file kept && is_intact kept && has_mib 250000 && is_healthy
step "the recipe's reservation lets the node go on when other datasets fill the pool" $?

zfs destroy rpool/ballast && zfs set reservation=320M quota=320M rpool/raftfs && wait_until 20 keeps_mib 80
step "a small quota leaves a quarter as the reserve: $kept_mib MiB" $?
fill_and_empty "at the quota"
end_node && umount $DISK && zpool destroy rpool || exit 2

make_pool /dev/vdb2 && zfs create -o mountpoint=legacy rpool/raftfs && zfs create rpool/other && mount $DISK &&
	begin_node && for_each write_file kept first
step "a node starts on a small pool, without quota or reservation" $?
fill_and_empty "at the pool's end"

fill_other_dataset && ! rfs 1 -t 5 put "$SELF" /refused 2>"$W/put" &&
	wait_until 20 status_says 1 'its log cannot be written' && ! grep -q 'removing works' "$W/status.1" &&
	grep -q 'delete files of other programs' "$W/status.1"
step "another dataset takes the last block; writes fail, and status promises no removal" $?
show_status
rm /rpool/other/* && wait_until 60 rfs 1 rm /first && wait_until 30 write_file last && wait_until 30 is_healthy
step "the advice of status works, without a restart" $?

remount_disk && for_each is_intact kept last && [ ! -e "$M/first" ] && scrub_finds_nothing &&
	zpool scrub -w rpool && zpool status -x rpool | grep -q healthy
ok "the data is intact after the disk was mounted again" $?
! grep -E 'CHECK\(.*\) failed|signal [0-9]+ \(' "$W/n1/log"
ok "no daemon has crashed" $?
