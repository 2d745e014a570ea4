# One node in the guest of run.sh, with its data in /var/lib/raftfs and a mount at $M.
# shellcheck shell=bash
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../../system/lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

# These scripts make pools and change /etc/fstab.
[ -e /run/disk/job ] || { echo "$0 runs only in the guest of make check-pools" && exit 2; }
DISK=/var/lib/raftfs
M=$W/m1
SAMPLE=/run/sample # random, because ZFS compresses
SAMPLE_MIB=16
head -c ${SAMPLE_MIB}M /dev/urandom >$SAMPLE
rm -rf $DISK
echo "# Linux $(uname -r)"

# Each result is the starting point of the next one.
step() { # what status
	ok "$@"
	[ "$2" = 0 ] || { df -m $DISK; status_says 1 .; cat "$W/status.1"; dmesg | tail; exit 1; }
}

# Runs the lines of a block that match. The manual page must have the same lines.
follow_recipe() { # number [pattern]
	local lines line page
	lines=$(manual_block PROXMOX.md 'Make a disk' "$1" | grep -e "${2:-.}") || return
	page=$(sed -z 's/\\e\n *//g; s/\\(aq/'\''/g' man/raftfs-guests.7)
	while read -r line; do
		grep -qxF -e "$line" <<<"$page" || { echo "# raftfs-guests(7) lacks: $line" && return 1; }
	done <<<"$lines"
	bash -e <<<"$lines" >"$W.recipe" 2>&1 || { cat "$W.recipe" && false; }
}

begin_node() { mount --bind $DISK "$W/n1/data" && start 1 && wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$M"; }
end_node() { umount "$M" && stop 1 && wait_until 10 umount "$W/n1/data"; }

disk_mib() { df -m --output="$1" $DISK | awk 'END { print $1 }'; } # size|avail|used
room_mib() { rfs 1 df --json | jq '.free_bytes / 1048576 | floor'; }
has_mib() { (($(room_mib) >= $1)); } # MiB

keeps_mib() { # MiB: the free space that the node does not offer
	kept_mib=$(($(disk_mib avail) - $(room_mib)))
	((kept_mib >= $1 - 3 && kept_mib <= $1 + 3))
}

# The name sets the sample's offset, so that no two files have equal chunks.
content() { printf '%*s' $(($(cksum <<<"$1" | awk '{ print $1 }') % 60000)) "$1" && cat $SAMPLE; } # name
write_file() { content "$1" | dd of="$M/$1" bs=1M iflag=fullblock conv=fsync status=none; } # name
is_intact() { content "$1" | cmp - "$M/$1"; } # name
is_healthy() { status_says 1 healthy && ! grep -q DISK_FULL "$W/status.1"; }

# All is read from the disk afterwards.
remount_disk() { end_node && umount $DISK && mount $DISK && begin_node; }
scrub_finds_nothing() { rfs 1 scrub >"$W/scrub" 2>&1 || { cat "$W/scrub" && false; }; }

mkdir -p "$B/system" /run/disk/system && mount --bind /run/disk/system "$B/system" || exit 2
world 1
