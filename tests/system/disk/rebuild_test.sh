#!/usr/bin/env bash
# A state that is marked as wrong is set aside with its checkpoints, and the
# node gets a good one from a peer.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

extra_conf='raft {
	snapshot_after_entries = 100
	segment = 8MiB
}'
world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
victim=$(($(await_leader 1) % 3 + 1))
dir=$W/n$victim/data/storaged
mkdir "$W/src"
for i in $(seq 1 150); do
	echo "file $i" >"$W/src/$i"
done
trees=0
has_checkpoint() {
	trees=$((trees + 1))
	rfs 1 put -r "$W/src" "/tree$trees" >/dev/null &&
		[ "$(number "$victim" snapshot_index)" -gt 0 ]
}
wait_until 60 has_checkpoint
ok "n$victim makes a checkpoint" $?

stop "$victim"
old=$(stat -c %i "$dir/state.mdb")
echo "a test" >"$dir/rebuild"
start "$victim"
reads_right() {
	rm -rf "$W/got"
	timeout 20 "$BESIDE" "$B/raftfs" -s "$W/n$victim/run/files.sock" get -r /tree1 \
		"$W/got" >/dev/null 2>&1 && diff -r "$W/src" "$W/got"
}
wait_until 60 reads_right
ok "it serves the tree again" $?
grep -q 'asking the peers for a snapshot' "$W/n$victim/log"
ok "it asked a peer instead of using its own checkpoint" $?
[ "$(stat -c %i "$dir/wrong.mdb")" = "$old" ]
ok "the wrong state is kept" $?
[ "$(cat "$dir/wrong.reason")" = "a test" ] && [ ! -e "$dir/rebuild" ]
ok "the mark became its reason" $?
[ "$(number "$victim" state_rebuilds)" -eq 1 ]
ok "the status counts the rebuild" $?
wait_until 20 test ! -e "$dir/wrong.snapshots"
ok "its old checkpoints are deleted once it has caught up" $?

# -- no peer --
stop 1 2 3
old=$(ls "$dir/snapshots")
: >"$dir/rebuild"
start "$victim"
expect_fault STATE_REBUILDING "n$victim"
[ -n "$old" ] && [ "$(ls "$dir/wrong.snapshots")" = "$old" ]
ok "without a peer it keeps its checkpoints aside" $?
stop "$victim"
rm -r "$dir/snapshots" && mv "$dir/wrong.snapshots" "$dir/snapshots"
start "$victim"
is_restored() { [ "$(number "$victim" applied_index)" -ge $((16#${old%%.*})) ]; }
wait_until 30 is_restored
ok "they bring the old state back" $?
