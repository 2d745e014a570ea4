#!/usr/bin/env bash
# A node without peers has its metadata twice, and each copy repairs the other.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

extra_conf='raft {
	snapshot_after_entries = 50
	segment = 8MiB
}'
world 1
start 1
wait_until 60 serving
ok "the node serves" $?
dir=$W/n1/data/storaged
mkdir "$W/src"
for i in $(seq 120); do echo "$i" >"$W/src/f$i"; done
has_base() { compgen -G "$dir/snapshots/*.snap"; }
rfs 1 put -r "$W/src" /first >/dev/null && wait_until 20 has_base
ok "it has a base" $?

spoil() { printf spoilt | dd of="$1" bs=1 seek=8300 conv=notrunc status=none; }
has_tree() { rm -rf "$W/dst" && rfs 1 get -r "$1" "$W/dst" && diff -r "$W/src" "$W/dst"; }
for kind in snap changes; do
	# A clean stop ends with a checkpoint.
	rfs 1 put -r "$W/src" /$kind >/dev/null && stop 1 && start 1 && wait_until 60 serving
	spoil "$dir"/snapshots/*."$kind"
	rfs 1 scrub >/dev/null
	ok "a scrub repairs a damaged .$kind file" $?
	crash 1
	rm "$dir/state.mdb"
	start 1
	wait_until 30 has_tree /$kind && has_tree /first >/dev/null
	ok "the state is rebuilt from it" $?
done

# A directory has the name that a new base needs.
mkdir "$dir/snapshots/copying.tmp"
spoil "$dir"/snapshots/*.snap
rfs 1 scrub >/dev/null
expect_fault CHECKPOINT_FAILING n1
rmdir "$dir/snapshots/copying.tmp"
wait_until 30 all_say ^healthy
ok "the repair is repeated until it works" $?
