#!/usr/bin/env bash
# Runs each DIR/*.sh with two mounts of one cluster as its arguments. A script passes by
# its exit status, and its last line is shown. $RAFTFS is the directory of the programs, and
# $MOUNT_OPTIONS has the options of the mode, for scripts that mount by themselves.
#
#	MOUNT_MODE=lease-commit bash tests/real/kernels/cases.sh DIR
cases=$(realpath "${1:?name a directory of scripts}")
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../../system/lib/lib.sh"

needs_fuse
export RAFTFS=$B MOUNT_OPTIONS=
! in_mode lease || MOUNT_OPTIONS=lease
! in_mode commit || MOUNT_OPTIONS+=${MOUNT_OPTIONS:+,}commit=5
world 3
start 1 2 3
wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$W/m1" &&
	mount_tree "$W/n2/run/files.sock" "$W/m2" || exit 1
for script in "$cases"/*.sh; do
	timeout -k 5 600 bash "$script" "$W/m1" "$W/m2" >"$W/out" 2>&1 </dev/null
	status=$?
	ok "${script##*/}: $(tail -n 1 "$W/out")" "$status"
done
