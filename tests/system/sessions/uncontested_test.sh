#!/usr/bin/env bash
# Locks that nobody contests cost no log entry: those of SQLite's readers on two hosts, of its WAL
# mode, and of running programs. A contested one still excludes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
not_promised attr_timeout "the kernel keeps the old size" "a reader on another host"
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
mount_tree "$W/n3/run/files.sock" "$W/fast" commit=5
record_log 1

scene() { # name argument...
	timeout 300 python3 tests/system/sessions/uncontested.py "$@" >"$W/out"
	ok "the scene $1 came to its end" $?
	count_results "$W/out"
}

costs_at_most() { # limit pattern what scene argument...
	local before count
	before=$(entries "$2")
	scene "${@:4}"
	count=$(($(entries "$2") - before))
	[ "$count" -le "$1" ]
	ok "$3: $count entries" $?
}

costs_at_most 100 ' (lock|[a-z]+-locks) ' "200 queries on two hosts" readers "$W"/m{1,2}
costs_at_most 60 ' (batch|write[a-z-]*) ' "200 transactions in WAL mode" wal "$W/fast" "$W/m1"
costs_at_most 6 ' lock-program' "50 starts of a program, and 10 other files written" builds "$W/m1"
scene programs "$W"/m{1,2} "${mounters[1]}"
kill -CONT "${mounters[1]}" 2>/dev/null || true
