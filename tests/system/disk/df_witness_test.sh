#!/usr/bin/env bash
# Free space beside a witness: df, a change of its role, and a server that refills while the witness is full (N9).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh
# shellcheck source=tests/system/lib/space.sh
. tests/system/lib/space.sh

needs_fuse
before_end() { :; }
extra_conf='raft { segment = 8MiB } storage { reserve = 16MiB map = 1GiB }'
world 4 3
far_admit
sed -i '/^node "n3" {/a role = "witness"' "$W"/n[1234]/raftfs.conf
sized_disk "$W/n1/data" 300 && sized_disk "$W/n2/data" 110 && sized_disk "$W/n3/data" 80 || exit 1
start 1 2 3
wait_until 60 serving && mount_all 1 3 && wait_until 30 all_say ^healthy && df_is_true 3 '' && ((promised_mib > 90))
ok "the room of the witness adds to that of the smaller data node" $?
has_back() { for_each has_room 1 2 3 && figures_agree '' && ((shown_mib > 90)); }
rm "$W"/m1/fill* && wait_until 60 has_back && head -c 50M /dev/urandom >"$W/old" && rfs 1 put "$W/old" /old &&
	wait_until 60 all_say ^healthy
ok "the space comes back" $?
# A chunk of /old. The refused write may have left an older chunk that no file needs.
hidden=$(find "$W/n1/data/storaged/chunks" -name '*.chunk' -newer "$W/old" | sort | head -n 1)

refuses 'has room for .*, and must fetch' on 1 members role n3 data && on 1 members | grep -q 'n3 .*witness'
ok "a witness without room for all data does not become a data node" $?

stop 2
wait_until 30 serving && df_is_true 1 '' && ((promised_mib < 60))
ok "in an outage, the witness counts" $?
refuses 'does not answer' on 1 -t 2 members role n2 keep-all
ok "the room of a silent node is not guessed" $?
on 1 members role n2 keep-all --force >/dev/null && on 1 members | grep -q 'n2 .*keep-all' &&
	on 1 members role n2 data >/dev/null
ok "--force changes its role all the same" $?

# The new node cannot finish while the only copy of an old chunk is hidden.
on 1 members replace n2 n4 --config "$W/n4/raftfs.conf" --no-wait >/dev/null && mv "$hidden" "$W/n1/data/hidden"
ok "the replacement begins" $?
start 4
head -c 20M /dev/urandom >"$W/new"
has_room_again() { figures_agree '' && ((shown_mib > 100)); }
is_learner() { on 1 members | grep -q 'n4 .*learner'; }
wait_until 60 has_room_again && ! has_room 3 && cp "$W/new" "$W/m1/new" && cp "$SELF" "$W/m3/small" &&
	rfs 3 put "$W/new" /newer && is_learner
ok "while it refills, the full witness stops no writes" $?
status_says 1 'n3: the witness is full' && ! grep -E 'writers get ENOSPC|writes are stopped' "$W/status.1"
ok "and status does not say so" $?
crash 4
mv "$W/n1/data/hidden" "$hidden"
start 4
votes() { on 1 members | grep -q 'n4 .*voter' && ! on 1 members | grep -q n2; }
wait_until 60 votes && umount "$W/m1" && stop 1 && wait_until 60 serving && rfs 4 cat /new | cmp - "$W/new" &&
	rfs 4 cat /newer | cmp - "$W/new" && rfs 4 cat /small | cmp - "$SELF" && rfs 4 cat /old | cmp - "$W/old"
ok "the new node has all data" $?
