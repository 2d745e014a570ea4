#!/usr/bin/env bash
# Accepted data arrives exactly once: after an outage that ends the session, with a crash of
# the mount in it, and when the disks of the other nodes fill (rules F10, F34, Q8, Q9, P7).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh

needs_fuse
program=tests/system/mount/outage.py
declare -A server=() writer=()

# Host 4 is only a client.
extra_conf='storage { reserve = 16MiB }'
world 4 3
far_admit
for n in 1 2 3; do
	mkdir -p "$W/n$n/data" &&
		mount -t tmpfs -o "size=$((n == 1 ? 2048 : 192))m,mode=700" none "$W/n$n/data"
done
before_end() { umount -l "$W"/n[123]/data; }
start 1 2 3
wait_until 60 serving 1 2 3
ok "a leader is elected" $?

start_writer() { # soft or hard
	mkdir "$W/$1"
	(far_mount 4 -f -o "$1,timeout=2s,session=6s" "$W/$1") 2>"$W/$1.log" &
	server[$1]=$!
	disown
	mounts+=("$W/$1")
	wait_until 10 mountpoint -q "$W/$1" && wait_until 10 mkdir -p "$W/$1/$1" || return
	python3 $program "$1" "$W/$1/$1" "$W/$1.works" "$W/over" &
	writer[$1]=$!
}
works() { rm -f "$W/$1.works" && wait_until 30 test -e "$W/$1.works"; }
has_no_session() { [ "$(number 1 sessions)" = 0 ]; }
for_each start_writer soft hard && for_each works soft hard
ok "two remote mounts are written to" $?

for crashes in no yes; do
	# Requests still arrive at first, so their outcome is unknown.
	for n in 1 2 3; do cut 4 $n oneway; done
	sleep 1
	[ $crashes = no ] || kill -KILL "${server[@]}"
	wait_until 30 has_no_session && heal && for_each works soft hard
	ok "the programs go on after their sessions have ended (crash: $crashes)" $?
done
touch "$W/over"
for kind in soft hard; do
	wait "${writer[$kind]}"
	ok "$kind: each accepted write has arrived once" $?
done

mount_tree "$W/n1/run/files.sock" "$W/m" && python3 $program fill "$W/m"
ok "write(2) itself fails when the other disks are full" $?
