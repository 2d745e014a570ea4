#!/usr/bin/env bash
# A full disk on which even the log's preallocated blocks cannot be written, as on
# btrfs: raftd goes on running, hands leadership over, says so, and goes on by itself
# when there is room; also when it was started meanwhile.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
for n in 1 2 3; do
	prefix[$n]="env LD_PRELOAD=$B/nospace.so NOSPACE_FILE=$W/n$n/full"
done
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

full=$(await_leader 1)
other=$((full % 3 + 1))
pid=$(child_pid "$full" raftd)
touch "$W/n$full/full"
put() { rfs "$other" put "$SELF" /while-full; }
wait_until 40 put
ok "the cluster takes files while its leader's disk is full" $?
moved() { now=$(leader_by "$other") && [ "$now" != "$full" ]; }
wait_until 20 moved
ok "another node leads" $?
says() { status_of "$full" | grep -qE '"disk_full": *true'; }
wait_until 10 says
ok "n$full says that its disk is full" $?
[ "$(child_pid "$full" raftd)" = "$pid" ]
ok "and its raftd still runs" $?

rm "$W/n$full/full"
has() { rfs "$full" -t 5 cat "$1" | cmp - "$SELF"; }
wait_until 40 has /while-full
ok "with room again it has every file" $?
wait_until 10 has_room "$full" && [ "$(child_pid "$full" raftd)" = "$pid" ]
ok "without a restart" $?

touch "$W/n$full/full"
kill_daemon "$full" raftd
waits() { grep -q "cannot be opened; waiting for free space" "$W/n$full/log"; }
wait_until 30 waits
ok "a raftd that starts on a full disk waits" $?
explains() { status_of "$full" | grep -q "raftd is starting: disk full"; }
wait_until 10 explains
ok "and the status says so" $?
rfs "$other" put "$SELF" /while-down
ok "the others go on" $?
rm "$W/n$full/full"
wait_until 40 has /while-down
ok "with room again it starts and has every file" $?
