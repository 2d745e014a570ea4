#!/usr/bin/env bash
# Mounts with -o fast that share a directory: how many log entries their work takes,
# and that each host still sees all of it (H19, H27, H28).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse

mount_node() { # N
	mkdir -p "$W/m$1" && "$MOUNT" -o fast,nosuspend "$W/n$1/run/files.sock" "$W/m$1" && mounts+=("$W/m$1")
}
work() { python3 -B tests/system/mount/shared_dirs.py "$@"; }

world 3
start 1 2 3
wait_until 60 serving
record_log 3
mount_node 1 && mount_node 2 && mkdir "$W/m1/"{log,both,races,watched,unnamed}
ok "two nodes have a mount" $?

for line in {1..200}; do echo "$line" >>"$W/m1/log/log"; done
seq 200 | cmp - "$W/m2/log/log" && [ "$(entries ' write ')" -le 64 ]
ok "appends in a loop are a burst" $?

before=$(entries 'hold directory')
work unnamed "$W"/m{1,2}/unnamed && [ "$(entries 'hold directory')" = "$before" ]
ok "O_TMPFILE takes no delegation" $?

before=$(entries ' write ') leases=$(entries ' lease, ') began_s=$SECONDS
work both "$W"/m{1,2}/both && [ "$(entries 'gains a new file')" -gt 0 ] &&
	[ $(($(entries ' write ') - before)) -lt 300 ]
ok "most files that two hosts make in one directory need no entry for their data" $?
[ $(($(entries ' lease, ') - leases)) -le $((20 + 8 * (SECONDS - began_s))) ]
ok "the hosts seldom ask for leases meanwhile" $?

work races "$W"/m{1,2}/races
ok "each name that both hosts want has one creator" $?

work watched "$W"/m{1,2}/watched && [ "$(entries 'is exclusive again')" -gt 0 ]
ok "a reader sees each finished file, and the writer keeps its delegation" $?
