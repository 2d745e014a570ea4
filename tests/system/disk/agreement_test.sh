#!/usr/bin/env bash
# A node applies an entry wrongly. A majority makes it rebuild; without one,
# status asks the operator. A node that cannot compare says so.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

has() { rfs "$1" -t 2 stat "$2" >/dev/null 2>&1; } # N path
# n3 makes the directory /wrong$1 instead.
misapply() { touch "$W/shim/misread" && wait_until 20 rfs 1 mkdir -p "/right$1"; }
is_confirmed() { # N
	[ "$(number "$1" agreed_index)" -eq "$(number "$1" applied_index)" ]
}

outgrows_n2() { # n2's last entry
	trees=$((${trees:-0} + 1))
	rfs 1 put -r "$W/src" "/tree$trees" >/dev/null && [ "$trees" -gt 2 ] &&
		[ "$(number 3 snapshot_index)" -gt $(($1 + 200)) ]
}

extra_conf='raft { snapshot_after_entries = 100 }'
world 3
mkdir "$W/shim" "$W/src" && touch "$W"/src/{1..150}
prefix[3]="env LD_PRELOAD=$B/misread.so MISREAD_FILE=$W/shim/misread"
start 1 2 3
wait_until 60 serving && wait_until 20 is_confirmed 3 && make_leader 3
ok "the nodes confirm each other's states" $?

misapply 1
expect_fault STATE_REBUILT n3
wait_until 20 has 3 /right1 && ! has 3 /wrong1
ok "the leader n3 differed, and has the tree of the others again" $?
grep -q wrong1 "$W/n3/data/storaged/wrong.mdb" &&
	wait_until 10 status_says 1 'n3: .* differed from that of n1, n2 at entry'
ok "its wrong state is kept, and status gives the reason" $?

# -- no majority --
last=$(number 2 applied_index)
stop 2
misapply 2
expect_fault STATES_DIFFER n3
has 3 /wrong2 && has 1 /right2 && [ ! -e "$W/n1/data/storaged/wrong.mdb" ]
ok "one node does not outvote another" $?
wait_until 30 outgrows_n2 "$last" && spoil_backlog 3 && make_leader 3 && start 2 &&
	wait_until 20 grep -q 'snapshot: sending .* to n2' "$W/n3/log" &&
	keeps_for 5 has 1 /right2 && ! grep 'n2 has received' "$W/n3/log"
ok "nor by handing its state to a third" $?
touch "$W/n3/data/storaged/rebuild"
stop 3
start 3
wait_until 30 has 3 /right2 && wait_until 30 has 2 /right2 && wait_until 20 all_say ^healthy
ok "the operator's choice ends the difference" $?

# -- no comparison --
in_node 3 nft add rule inet cut loss 'tcp sport 7102 drop'
wait_until 20 rfs 1 mkdir -p /later
wait_until 40 has_fault 3 STATE_UNCOMPARED n3
expect_fault STATE_UNCOMPARED n3 3
heal
wait_until 60 all_say ^healthy && wait_until 20 is_confirmed 3
ok "the cluster is healthy once n3 reaches the others" $?
