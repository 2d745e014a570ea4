# Real disks that fail, for scripts that have read lib.sh.
# shellcheck shell=bash disable=SC2154 # variables of lib.sh
#
#	sick_disk N SIZE    after world: an empty ext4 becomes the data_dir of N
#	disk N VERB...      spoil FILE OFFSET, is-bad FILE, freeze SECONDS, die, heal;
#	                    see programs/sickdisk.c
#
# A test that freezes a disk heals it in before_end.
needs_fuse
if [ ! -c /dev/loop-control ]; then
	skip "$TEST" "no loop devices"
	exit 0
fi

# Many results would also hold on a sound disk, so a failure to freeze or kill it ends the test.
disk() {
	"$B/tests/system/programs/sickdisk" "$W/n$1/image" "${@:2}" && return
	[[ $2 != freeze && $2 != die ]] || exit 2
	return 1
}

sick_disk() { # N size
	local data=$W/n$1/data image=$W/n$1/image
	rm -f "$image"
	truncate -s "$2" "$image" &&
		PATH=$PATH:/usr/sbin mkfs.ext4 -q -b 4096 -m 0 "$image" &&
		disk "$1" mount "$data" errors=remount-ro,noinit_itable || return
	mounts+=("$data")
	rmdir "$data/lost+found" && chmod 700 "$data"
}
