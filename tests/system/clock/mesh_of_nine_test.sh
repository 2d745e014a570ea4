#!/usr/bin/env bash
# Nine standalone timesyncd, more than max_peers, find one timeline: at their
# start, and after four of them are lost, the carrier among them.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

declare -A alone=()

# All pages have the same epoch, and intervals that overlap.
agree() { pages_overlap "$@"; } # N...
carries() { # carrier N...: by their epoch files
	local n epoch
	for n in "${@:2}"; do
		epoch=$(tail -n 1 "$W/n$n/data/timesyncd/epoch") || return 1
		[ $((epoch % 16)) = "$1" ] || return 1
	done
	agree "${@:2}"
}

# A short sync_interval would hide a bad first choice of peers.
extra_conf='time_sync { sync_interval = 1h min_peers = 2 max_peers = 3 }'
world 9
for n in {1..9}; do
	(exec "$ON" "$n" "$B/raftfs-timesyncd" --foreground \
		--config "$W/n$n/raftfs.conf") >"$W/n$n/log" 2>&1 &
	alone[$n]=$!
done
wait_until 20 carries 1 {1..9}
ok "all nine follow node 1" $?

for n in 1 2 3 4; do
	finish "${alone[$n]}"
done
wait_until 30 carries 5 {5..9}
ok "the last five follow node 5" $?
