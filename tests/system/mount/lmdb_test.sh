#!/usr/bin/env bash
# An LMDB database is open through one mount at a time, in both modes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 1
start 1
wait_until 60 serving

for options in commit=0 fast; do
	here=$W/$options.1 there=$W/$options.2
	mkdir "$here" && mounts+=("$here")
	"$MOUNT" -f -o "$options,session=6s" "$W/n1/run/files.sock" "$here" 2>"$here.log" &
	mounter=$!
	wait_until 30 mountpoint -q "$here" && mount_tree "$W/n1/run/files.sock" "$there" "$options" &&
		mkdir "$there/$options" &&
		timeout 200 python3 tests/system/mount/lmdb_hosts.py {"$here","$there"}/"$options" $mounter >"$W/results"
	ok "programs use LMDB on two mounts with $options" $?
	count_results "$W/results"
	kill $mounter && wait $mounter
done
