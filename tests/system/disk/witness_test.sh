#!/usr/bin/env bash
# Two data nodes and a witness with a small disk, through outages (N2 to N7).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
sed -i '/^node "n3" {/a role = "witness"' "$W"/n[123]/raftfs.conf
mount -t tmpfs -o size=200m,mode=700 raftfs-test "$W/n3/data" &&
	mount -t tmpfs -o size=500m,mode=700 raftfs-test "$W/n2/data" || exit 1
mounts+=("$W/n3/data" "$W/n2/data")
start 1 2 3
head -c 6000000 /dev/urandom >"$W/large"
head -c 3000 /dev/urandom >"$W/small"

admin() { timeout 60 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}"; } # N args...
chunks_on() { find "$W/n$1/data/storaged/chunks" -name '*.chunk'; } # N
files_on() { chunks_on "$1" | wc -l; } # N
holds_none() {
	[ "$(files_on 3)" = 0 ] &&
		rfs 3 status --json | jq -e '.nodes[] | select(.name == "n3") | .storage.chunk_bytes == 0' >/dev/null
}
holds_some() { [ "$(files_on 3)" -ge 6 ]; }
put_both() { # N name
	rfs "$1" put "$W/large" "/$2.large" 2>"$W/said" && rfs "$1" put "$W/small" "/$2.small" 2>"$W/said"
}
reads_both() { # N name
	rfs "$1" cat "/$2.large" | cmp - "$W/large" && rfs "$1" cat "/$2.small" | cmp - "$W/small"
}
reads_all() { for name in "${@:2}"; do reads_both "$1" "$name" || return; done; } # N name...
a_data_node_leads() { leads 1 || leads 2; }
total_of() { rfs "$1" df --json | jq .total_bytes; } # N
shows_data_nodes() { [ "$(total_of 3)" = "$(total_of 2)" ]; } # the smaller one

wait_until 60 serving && wait_until 30 a_data_node_leads
ok "a data node leads" $?
admin 1 leader transfer n3 2>&1 | grep -q 'it is a witness'
ok "the lead is not handed to the witness" $?
put_both 1 old && put_both 3 from_witness && reads_both 3 old && reads_both 2 from_witness &&
	wait_until 20 holds_none
ok "the witness writes and reads through the data nodes" $?
wait_until 10 shows_data_nodes
ok "df on the witness shows the data nodes" $?

crash 2
put_both 1 new && holds_some
ok "in an outage, the witness takes the second copy" $?
keeps_for 7 holds_some
ok "and keeps it while the data node is silent" $?
crash 1
start 2
wait_until 60 serving && reads_both 2 new && reads_both 2 old && put_both 2 later
ok "the other data node has all files, by the witness alone" $?
start 1
wait_until 60 serving && wait_until 30 holds_none && wait_until 30 a_data_node_leads
ok "the witness drops its copies once both data nodes have them" $?
stop 2
wait_until 60 serving && reads_all 1 old new later
ok "which each then reads alone" $?

fill() { fallocate -l $(($(df --output=avail -B1 "$1" | tail -n 1) - (40 << 20))) "$1/ballast"; } # dir
fill "$W/n3/data"
is_refused() { ! rfs "$1" put "$2" /refused 2>"$W/error" && grep -q 'no space left' "$W/error"; } # N file
wait_until 20 is_refused 1 "$W/large" && wait_until 20 is_refused 1 "$W/small"
ok "a full witness gives ENOSPC in an outage" $?
reads_both 3 old && rfs 1 rm /later.large
ok "reads and removals work" $?
admin 1 members one-copy on >/dev/null && wait_until 20 put_both 1 single && reads_both 3 single &&
	put_both 3 single_from_witness
ok "the administrator lets writers go on with one copy" $?
stop 1
start 2
names_only_single() {
	! admin 2 members remove n1 2>"$W/said" && grep -qx /single.large "$W/said" && ! grep -q '^/old' "$W/said"
}
wait_until 60 serving && wait_until 30 names_only_single
ok "the node with that copy may not leave, and only those files are named" $?
start 1
excuse_ended() { grep -qs 'no longer excused' "$W"/n?/log; } # the leader says it, and the witness may still lead
wait_until 60 excuse_ended && put_both 1 both && stop 1 && wait_until 60 serving &&
	reads_all 2 single single_from_witness both
ok "that ends when the data node has caught up" $?
wait_until 20 is_refused 2 "$W/large"
ok "so the next outage needs two copies again" $?

rm "$W/n3/data/ballast"
start 1
# The writer's first chunks are staged on the node before it hangs.
# Only new files count, because the node may remove old chunks meanwhile.
has_staged() { [ "$(chunks_on 2 | grep -cvxFf "$W/chunks")" -ge 2 ]; }
writes_past_pause() {
	chunks_on 2 >"$W/chunks"
	{ cat "$W/large" && wait_until 20 has_staged && pause 2 && cat "$W/large"; } | rfs 1 put - /paused &&
		rfs 1 cat /paused | cmp - <(cat "$W/large" "$W/large")
}
# Before the new writer has its link to n2, the witness would stand in from the start.
has_both_links() { rfs 1 status --json | jq -e '.nodes[] | select(.name == "n1") | .storage.peers_connected | length == 2'; }
wait_until 60 serving && wait_until 20 has_room 3 && wait_until 20 has_both_links && make_leader 1 &&
	writes_past_pause && holds_some
ok "the witness also stands in for a node that hangs during a stream" $?
resume 2
stop 1
wait_until 60 serving && rfs 2 cat /paused | cmp - <(cat "$W/large" "$W/large")
ok "and has what that node lacks" $?
fill "$W/n2/data"
wait_until 20 is_refused 2 "$W/small" && is_refused 2 "$W/large" && is_refused 3 "$W/large"
ok "a full data node gives ENOSPC while the other is away" $?
