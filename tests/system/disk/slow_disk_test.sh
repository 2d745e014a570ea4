#!/usr/bin/env bash
# One node's disk begins to take 200 ms for every sync. While it follows, the
# cluster keeps its pace; where it leads, writes go on all the same, and the pace
# is back at the latest when the disk is.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

world 3
for n in 1 2 3; do
	prefix[$n]="env LD_PRELOAD=$B/slowsync.so SLOWSYNC_FILE=$W/n$n/slow"
done
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
# Writes that one client gets acknowledged. With a disk of 2 s a sync, a cluster
# that waited for it each time would do one in 2 s.
SLOW_MS=2000
pace() { # via, seconds
	"$BESIDE" "$B/tests/system/programs/writer" "$W/n$1/run/files.sock" "/pace$RANDOM" write \
		"$2" "$W/paced" | grep -o '^acknowledged [0-9]*' |
		grep -o '[0-9]*$'
}

# That the disk is slow, in the node's own words.
measured() { # N
	[ "$(number "$1" fsync_p99_ns)" -ge ${SLOW_MS}000000 ]
}

slow=$(($(await_leader 1) % 3 + 1))
echo $SLOW_MS >"$W/n$slow/slow"
rfs $((slow % 3 + 1)) mkdir /first
expect_fault DISK_SLOW "n$slow"
# Another one may lead by now: hand-overs go to a quick disk, which this is not.
done_=$(pace $((slow % 3 + 1)) 4)
[ "${done_:-0}" -ge 10 ]
ok "following it slows nobody down: ${done_:-0} writes in 4 s" $?
wait_until 10 measured $slow
ok "and it did have a slow disk" $?
rm "$W/n$slow/slow"

slow=$(await_leader 1)
echo $SLOW_MS >"$W/n$slow/slow"
done_=$(pace $((slow % 3 + 1)) 8)
[ "${done_:-0}" -ge 2 ]
status=$?
ok "where n$slow leads, writes go on: ${done_:-0} in 8 s; then n$(await_leader \
	$((slow % 3 + 1))) leads" $status
rm "$W/n$slow/slow"
recovered() { [ "$(pace $((slow % 3 + 1)) 2)" -ge 10 ]; }
wait_until 20 recovered
ok "with a quick disk the pace is back" $?
"$BESIDE" "$B/tests/system/programs/writer" "$W/n$slow/run/files.sock" /pace_last write 1 \
	"$W/paced" >/dev/null &&
	"$BESIDE" "$B/tests/system/programs/writer" "$W/n$((slow % 3 + 1))/run/files.sock" \
		/pace_last verify "$W/paced"
ok "and n$slow has not fallen behind" $?

# A new term waits for the disk, the loop does not: it answers meanwhile, and
# says itself how long it was away at most.
old=$(await_leader 1)
slow=$((old % 3 + 1))
next=$((slow % 3 + 1))
term_at() { number "$1" term; }
before=$(term_at $slow)
echo 4000 >"$W/n$slow/slow"
make_leader $next
new_term() { [ "$(term_at $slow)" -gt "$before" ]; }
wait_until 20 new_term
ok "with a disk of 4 s a sync n$slow hears of the next term" $?
stall=$(number $slow loop_stall_max_ns)
[ "${stall:-4000000000}" -lt 4000000000 ]
ok "and its loop was never away for as long: $((stall / 1000000)) ms" $?
rm "$W/n$slow/slow"
