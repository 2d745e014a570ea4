#!/usr/bin/env bash
# The network is cut around the leader, and healed; nothing acknowledged is lost
# and the minority neither writes nor answers reads.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
old=$(await_leader 1)
others=$(seq 1 3 | grep -v "$old")
read -r a b <<<"$(echo "$others" | tr '\n' ' ')"
rfs "$old" put "$SELF" /before
ok "a write before the cut" $?

cut "$old" "$a"
cut "$old" "$b"
new_leader() { [ "$(leader_by "$a")" != "$old" ] && leader_by "$a"; }
wait_until 15 new_leader
ok "the majority elects another leader" $?
echo during | rfs "$a" put - /during
ok "the majority goes on writing" $?
alone() { rfs "$old" -t 8 "$@"; }
lacks_quorum alone mkdir /minority &
writer=$!
lacks_quorum alone cat /during >"$W/stale" && [ ! -s "$W/stale" ]
ok "the old leader, alone, answers no read" $?
wait $writer
ok "and takes no write" $?

heal
has() { [ "$(rfs "$1" cat /during 2>/dev/null)" = during ]; }
wait_until 15 has "$old"
ok "after healing the old leader has what it missed" $?
rfs "$old" cat /before | cmp - "$SELF"
ok "and what was there before" $?

# A client in the middle of its writes, and the leader's words cut off before the
# answers to them: what it takes last reaches nobody. Now and then the cut comes
# between two writes.
cut_short() {
	local n
	old=$(await_leader 1) || return
	"$BESIDE" "$B/tests/system/programs/writer" "$W/n$old/run/files.sock" "/cut_short$1" \
		write 900 "$W/acked" >/dev/null 2>&1 &
	writer=$!
	wait_until 10 has_data "$old" "/cut_short$1"
	for n in 1 2 3; do
		[ "$n" = "$old" ] || cut "$n" "$old" oneway
	done
	for n in 1 2 3; do
		[ "$n" = "$old" ] || cut "$old" "$n"
	done
	a=$((old % 3 + 1))
	wait_until 15 new_leader
	heal
	finish $writer
	wait_until 15 rfs "$old" ls /
	"$BESIDE" "$B/tests/system/programs/writer" "$W/n$a/run/files.sock" "/cut_short$1" verify \
		"$W/acked" >/dev/null || lost=1
}
settled() {
	grep -q 'are replaced by the leader.*stamped.*to term.*stamped' \
		"$W"/n?/log
}
lost=0
for round in $(seq 15); do
	cut_short "$round"
	! settled || break
done
settled
ok "what gives way is logged with both stamps" $?
[ $lost = 0 ]
ok "and nothing that was acknowledged gives way" $?

# One way: the leader's words arrive, the answers do not.
old=$(await_leader 1)
for n in 1 2 3; do
	[ "$n" = "$old" ] || cut "$old" "$n" oneway
done
works() { echo "$1" | timeout 15 "$B/raftfs" -s \
	"$W/n$(((old % 3) + 1))/run/files.sock" put - /oneway; }
wait_until 25 works half
ok "a leader that hears nobody is replaced" $?
heal
wait_until 15 rfs "$old" cat /oneway
ok "and comes back" $?
