#!/usr/bin/env bash
# Slowness that is not one node's fault moves no leader and bars no node: a
# partition, and storageds that all stall in turns. A real hang is still left.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

hand_overs() { cat "$W"/n[123]/log | grep -c 'handing leadership to .*hangs'; }
elsewhere() { # old
	local now
	now=$(leader_by $(($1 % 3 + 1))) && [ "$now" != "$1" ]
}
takes_over() { # N: every refusal is kept in $W/told
	timeout 60 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" leader transfer "n$1" >>"$W/told" 2>&1
}

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

old=$(await_leader 1)
cut "$old" $((old % 3 + 1))
cut "$old" $(((old + 1) % 3 + 1))
wait_until 30 elsewhere "$old"
ok "n$old is cut off, and another node leads" $?
sleep 3
heal
wait_until 30 takes_over "$old" && ! grep -q 'much slower' "$W/told"
status=$?
ok "after the partition its disk is not called slow: $(tail -n 1 "$W/told")" "$status"

# The leader's turn is always next. Without a back-off, every stall moves it.
before=$(hand_overs)
for _ in $(seq 9); do
	old=$(await_leader 1)
	pause "$old" storaged
	sleep 1.5
	resume "$old"
	sleep 0.5
done
count=$(($(hand_overs) - before))
[ $count -le 5 ]
ok "nine stalls of 1.5 s cause $count hand-overs" $?

# The supervisor may end the storaged first on a busy host.
is_left() {
	old=$(await_leader 1)
	pause "$old" storaged
	wait_until 8 elsewhere "$old"
}
wait_until 60 is_left
ok "a storaged that hangs for good still loses the lead" $?
resume "$old"
