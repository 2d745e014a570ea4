#!/usr/bin/env bash
# Conversions, waiting order, signals and mapped files under locks: the same scenes on
# a local file system, on one mount and on two. SQLite's WAL mode stays on one mount.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 3
start 1 2 3
wait_until 60 serving
mkdir "$W/local"
for n in 1 2; do
	mkdir "$W/m$n"
	mounts+=("$W/m$n")
	"$MOUNT" -f "$W/n$n/run/files.sock" "$W/m$n" 2>"$W/mount$n.log" &
	wait_until 30 mountpoint -q "$W/m$n"
done

timeout 900 python3 tests/system/sessions/lock_rules.py "$W"/{local,m1,m2} >"$W/out"
ok "lock_rules.py came to its end" $?
count_results "$W/out"
grep -q "in WAL mode is open through another mount" "$W/mount2.log"
ok "the second mount logs why it refused" $?
