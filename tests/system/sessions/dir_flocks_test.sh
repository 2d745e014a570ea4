#!/usr/bin/env bash
# flock(2) on a directory holds in the whole cluster, although the kernel grants it by itself.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 3
start 1 2 3
wait_until 60 serving
mounters=()
for n in 1 2; do
	mkdir "$W/m$n"
	mounts+=("$W/m$n")
	"$MOUNT" -f "$W/n$n/run/files.sock" "$W/m$n" 2>"$W/mount$n.log" &
	mounters[n]=$!
	disown
	wait_until 30 mountpoint -q "$W/m$n"
done

timeout 900 python3 tests/system/sessions/dir_flocks.py "$W"/m{1,2} "${mounters[1]}" >"$W/out"
ok "dir_flocks.py came to its end" $?
count_results "$W/out"
