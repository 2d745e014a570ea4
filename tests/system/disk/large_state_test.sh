#!/usr/bin/env bash
# Checkpoints of a growing state become rarer, and the longer log does their
# work: it rebuilds a lost state, and brings a node up to date. A small
# snapshot_after makes some thousand files count as many.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

extra_conf='raft {
	segment = 8MiB
	log_bytes_max = 0
	snapshot_after = 64KiB
	snapshot_after_entries = 100
}
log {
	level = "info"
}'
world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
stop 3

# Lines of index and bytes, for the checkpoints that are large in that sense.
large_checkpoints() {
	sed -n 's/.*checkpoint at \([0-9]*\), \([0-9]*\) bytes/\1 \2/p' \
		"$W/n1/log" | awk '$2 > 4 * 65536'
}
grow() {
	"$B/tests/bench/stackload" "$W/n1/run/files.sock" create 8 1 0.2 0 >/dev/null
	[ "$(large_checkpoints | wc -l)" -ge 8 ]
}
wait_until 60 grow
ok "files are made until there were eight large checkpoints" $?
# An entry has less than 250 bytes here.
spaced() {
	large_checkpoints |
		awk '($1 - index_) * 250 < bytes / 4 { exit 1 } { index_ = $1; bytes = $2 }'
}
spaced
ok "each waited for a log of a quarter of the one before" $?

rfs 1 ls / >"$W/names"
ok "the files are listed" $?
has_all() { rfs "$1" ls / 2>/dev/null | cmp -s - "$W/names"; }
for n in 1 2; do
	crash $n
	rm "$W/n$n/data/storaged/state.mdb"
done
start 1 2
wait_until 60 for_each has_all 1 2
ok "both rebuild their state from a checkpoint and the log" $?
start 3
wait_until 60 has_all 3
ok "the node that was away gets all files" $?
grep -q 'replacing it by a snapshot' "$W/n3/log"
ok "from a checkpoint" $?
