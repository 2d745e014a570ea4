#!/bin/sh
# mount.fuse.raftfs for xfstests.sh: the device nodeN is the directory of that name, in
# a new mount through node N. With _netdev it waits for a node that was just killed.
#
#	mount.fuse.raftfs DEVICE MOUNTPOINT [ARGS...]
set -eu
device=$1
mountpoint=$2
shift 2
case $* in *remount*) exec mount.raftfs "$device" "$mountpoint" "$@" ;; esac

whole=$(mktemp -d "$SCRATCH/xfstests/whole/XXXXXX")
mount.raftfs "$WORK/n${device#node}/run/files.sock" "$whole" \
	-o "_netdev,fsname=$device${OPTIONS:+,$OPTIONS}" "$@"
trap 'umount -ic "$whole"' EXIT
mount --bind "$whole/xfstests/$device" "$mountpoint"
