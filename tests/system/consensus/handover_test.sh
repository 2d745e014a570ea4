#!/usr/bin/env bash
# A leader that is of no use goes, although its raft works: a disk much slower
# than the others', a storaged that hangs. Leadership stays away meanwhile, even
# when an operator wants it back there, and writes go on.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
for n in 1 2 3; do
	prefix[$n]="env LD_PRELOAD=$B/slowsync.so SLOWSYNC_FILE=$W/n$n/slow"
done
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

# One client's writes through a node in so many seconds.
pace() { # via, seconds
	"$BESIDE" "$B/tests/system/programs/writer" "$W/n$1/run/files.sock" "/pace$RANDOM" write \
		"$2" "$W/paced" | grep -o '^acknowledged [0-9]*' |
		grep -o '[0-9]*$'
}
elsewhere() { # old: another node leads, as a third one says
	local now
	now=$(leader_by $(($1 % 3 + 1))) && [ "$now" != "$1" ]
}
said() { # N pattern
	grep -q -- "$2" "$W/n$1/log"
}
transfer() { # to: by a node that can be asked; what it says is in $W/told
	timeout 60 "$BESIDE" "$B/raftfs" -c "$W/n$via/raftfs.conf" leader transfer "$@" \
		>"$W/told" 2>&1
}

# ---- a slow disk: four times slower than what a busy host makes of the others
old=$(await_leader 1)
via=$((old % 3 + 1))
pace $via 1 >/dev/null
echo 800 >"$W/n$old/slow"
"$BESIDE" "$B/tests/system/programs/writer" "$W/n$via/run/files.sock" /meanwhile write 600 \
	"$W/acked" >"$W/writer" 2>&1 &
writer=$!
wait_until 8 elsewhere "$old"
ok "n$old, whose disk takes 800 ms, hands over" $?
wait_until 2 said "$old" 'handing leadership to .*disk is much slower'
ok "and says why" $?
pace $via 2 >"$W/pace"
finish $writer
status=$?
ok "writes went on meanwhile, and do: $(cat "$W/writer")" "$status"

refused() { ! transfer "n$old" && grep -q 'disk is much slower' "$W/told"; }
paced_refused() { pace $via 1 && refused; }
wait_until 8 paced_refused
status=$?
ok "an operator cannot hand it back: $(cat "$W/told")" "$status"
elsewhere "$old"
ok "it does not come back by itself" $?
forced() { transfer --force "n$old" && [ "$(leader_by $via)" = "$old" ]; }
wait_until 8 forced
status=$?
ok "unless the operator insists: $(cat "$W/told")" "$status"
# On a busy host, that disk can also make storaged hang, which is another reason to hand over.
for_its_disk() { grep -c 'handing leadership to .*disk is much slower' "$W/n$old/log"; }
stays() { pace $via 4 >/dev/null && [ "$(leader_by $via)" = "$old" ]; }
stays_again() { wait_until 8 forced && stays; }
before=$(for_its_disk)
{ stays || stays_again || stays_again; } && [ "$(for_its_disk)" = "$before" ]
ok "then it does not hand over although its disk is slow" $?
rm "$W/n$old/slow"
new=$((via % 3 + 1))
make_leader $new
quick_again() { pace $via 1 && transfer "n$old"; }
wait_until 10 quick_again
status=$?
ok "with a quick disk it may: $(cat "$W/told")" "$status"

# ---- a storaged that hangs ----
# On a busy host the others may have hung too. The supervisor may then end this
# storaged before the leader's patience does, and it has to hang once more.
hands_over_when_hung() {
	old=$(await_leader 1)
	via=$((old % 3 + 1))
	began=$SECONDS
	pause "$old" storaged || return 1
	while [ $SECONDS -lt $((began + 8)) ]; do
		elsewhere "$old" && return
		sleep 0.1
	done
	resume "$old"
	return 1
}
wait_until 20 hands_over_when_hung
ok "n$old, whose storaged is stopped, hands over" $?
# The supervisor may have ended it before.
said "$old" 'handing leadership to .*storaged \(hangs\|does not serve\)'
ok "and says why" $?
echo hello >"$W/hello"
wait_until 8 rfs $via put "$W/hello" /while_it_hangs
ok "writes go on $((SECONDS - began)) s after it began" $?
resume "$old"
wait_until 20 rfs "$old" put "$W/hello" /when_it_is_back
ok "and n$old serves when it is back" $?
