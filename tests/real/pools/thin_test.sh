#!/usr/bin/env bash
# The recipe's disk on LVM-thin, in a pool with the names that Proxmox's installer gives.
# shellcheck source=tests/real/pools/node.sh
. "$(dirname "$0")/node.sh"

pool_mib() { dmsetup status pve-raftfs | awk '{ print int($4 / 2048) }'; } # mapped by the volume
has_given_back() { sync -f $DISK && after_mib=$(pool_mib) && ((after_mib <= $1)); } # MiB

# The guest has no udev and no dmeventd. Zeroing would only take time.
cat >/etc/lvm/lvmlocal.conf <<-EOF
	activation { udev_sync = 0 udev_rules = 0 monitoring = 0 }
	global { thin_check_executable = "" }
	allocation { thin_pool_zero = 0 }
EOF
{ vgcreate pve /dev/vdb1 && lvcreate --type thin-pool --size 280G --poolmetadatasize 64M --poolmetadataspare n \
	--chunksize 256K --name data pve; } >"$W/lvm" 2>&1 || { cat "$W/lvm" && exit 2; }

# ext4 would zero its inode tables in the background, and so take space of the pool.
follow_recipe 1 && [ "$(findmnt -no FSTYPE $DISK)" = ext4 ] && mount -o remount,noinit_itable $DISK && begin_node
step "a node starts on the recipe's thin volume" $?
wait_until 10 keeps_mib 64
ok "its reserve is 64 MiB: $kept_mib" $?

write_file kept && before_mib=$(room_mib) && follow_recipe 3 '^lv' && wait_until 20 has_mib $((before_mib + 48000))
step "the volume grows under the node" $?
for_each write_file a b && sync -f $DISK && before_mib=$(pool_mib) && rm "$M"/{a,b} &&
	wait_until 10 has_given_back $((before_mib - SAMPLE_MIB))
ok "removed files return their space to the pool: $before_mib MiB, then ${after_mib:-}" $?

remount_disk && is_intact kept && scrub_finds_nothing && wait_until 30 is_healthy
ok "the data is intact after the disk was mounted again" $?
