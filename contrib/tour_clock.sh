#!/usr/bin/env bash
# The scene of `make run` in which one node has a wrong clock, and is then cut off.
#
#   B=build bash contrib/tour_clock.sh DIR BASE_PORT
#
# The scene has three nodes of its own in DIR, which must not exist, and removes
# them unless a step has failed. Two preloaded libraries give the processes of n3
# their own clock and their own network cable. So the scene needs no root, and
# this machine's clock stays as it is. Exits 0 only if every step held.
set -u
B=${B:-build}
DIR=${1:?the directory of the nodes}
PORT=${2:?their base port}
AHEAD_S=28800
FAST_PPM=150
LIMIT_S=90 # for each step; the machine may be busy
raftfs=$B/raftfs

mkdir "$DIR" || exit 2
unplugged=$(realpath "$DIR")/unplugged

finish() {
	local status=$?
	trap '' INT TERM
	rm -f "$unplugged"
	"$raftfs" cluster down --dir "$DIR" >/dev/null || status=1
	[ "$status" = 1 ] || rm -r "$DIR"
	exit "$status"
}
trap finish EXIT
trap 'exit 2' INT TERM

# Each step builds on the one before, so the first failure ends the scene.
held() { # what, status
	[ "$2" -ne 0 ] || { echo "ok: $1" && return; }
	echo "FAILED: $1; logs are in $DIR/n*/log"
	exit 1
}

# Repeats a command until it succeeds, and prints its last output.
await() {
	local status until_s=$((SECONDS + LIMIT_S))
	while :; do
		"$@" >"$DIR/out" 2>&1
		status=$?
		if [ "$status" = 0 ] || [ "$SECONDS" -ge "$until_s" ]; then
			cat "$DIR/out"
			return "$status"
		fi
		sleep 0.25
	done
}

# The loader splits LD_PRELOAD at spaces, so the libraries go by their bare names.
with_wrong_clock() {
	LD_LIBRARY_PATH=$(realpath "$B")${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH} LD_PRELOAD='skew.so unplug.so' \
		SKEW_WALL_NS=${AHEAD_S}000000000 SKEW_RAW_PPM=$FAST_PPM UNPLUG_WHILE=$unplugged "$@"
}

# Runs raftfs as on that node's host.
on() { # node, arguments
	local clock=()
	[ "$1" != n3 ] || clock=(with_wrong_clock)
	"${clock[@]}" "$raftfs" -c "$DIR/$1/raftfs.conf" "${@:2}"
}

metric() { # node, start of the series after raftfs_
	on "$1" metrics | awk -v start="raftfs_$2" 'index($1, start) == 1 { print $2 }'
}

holds() { awk "BEGIN { exit !($1) }"; }

n3_is() { [ "$(metric n3 "clock_quality{node=\"n3\",quality=\"$1\"}")" = 1 ]; }

is_near() { holds "$1 > 0.9 * $2 && $1 < 1.1 * $2"; }

start_nodes() {
	"$raftfs" cluster up --dir "$DIR" --base-port "$PORT" >/dev/null &&
		with_wrong_clock "$raftfs" cluster restart n3 --dir "$DIR" >/dev/null
}

# All nodes are asked, because the leader measures its peers only once a minute.
# The advice to set the clock is left out: it is not for this machine.
names_n3() {
	local ppm
	echo '$ raftfs status'
	"$raftfs" -d "$DIR" status | grep -E '^  fault: +n3: (its|the host.s) clock' >"$DIR/faults"
	cat "$DIR/faults"
	ppm=$(sed -En 's/.* runs ([0-9.]+) ppm faster .*/\1/p' "$DIR/faults")
	grep -q 'ahead of cluster time (8 h)' "$DIR/faults" && is_near "${ppm:-0}" "$FAST_PPM"
}

corrects_itself() {
	n3_is SYNCED || return
	echo 'n3$ raftfs clock'
	on n3 clock && is_near "$(metric n3 clock_host_offset_seconds)" "$AHEAD_S" &&
		is_near "-1e6 * $(metric n3 clock_drift_ratio)" "$FAST_PPM"
}

# The date may not be settled in a cluster's first seconds.
stamps_right() {
	local before_s after_s stamp_s
	before_s=$(date +%s)
	echo hello | on n3 put - /from-n3 >/dev/null || return
	after_s=$(date +%s)
	stamp_s=$(on n1 stat --json /from-n3 | sed -En 's/.*"mtime_ns": *([0-9]+)[0-9]{9}\b.*/\1/p')
	echo "the clock of n3: $(with_wrong_clock date '+%F %T')"
	echo "the right time:  $(date -d "@$after_s" '+%F %T')"
	echo "the file's time: $(date -d "@${stamp_s:-0}" '+%F %T')"
	holds "${stamp_s:-0} >= $before_s - 2 && ${stamp_s:-0} <= $after_s + 2"
}

has_pace() {
	local node
	for node in n1 n3; do
		echo "$node\$ raftfs status raft"
		on "$node" status raft | grep -A 2 "^$node: " | tee "$DIR/pace"
		grep -q '^  election timeout  *[1-9].*round trip to a quorum [0-9]' "$DIR/pace" &&
			grep -q '^  heartbeat  *[1-9]' "$DIR/pace" || return
	done
}

# The leader's clock is the reference and has no error, so n3 must be a follower.
unplug_n3() {
	rm -f "$unplugged"
	[ "$(on n1 leader | sed -n 1p)" != n3 ] || on n1 leader transfer n1 >/dev/null
	n3_is SYNCED && touch "$unplugged" || return
	on n3 clock tracking >"$DIR/tracking"
	grep -qE '^  quality +(SYNCED|HOLDOVER)' "$DIR/tracking" && grep -q 'led by node [12]' "$DIR/tracking"
}

bound_grows() {
	local before=0
	echo 'n3$ raftfs clock    # every half second'
	on n3 clock | sed -n 1p
	for _ in 1 2 3; do
		[ "$before" = 0 ] || sleep 0.5
		on n3 clock | sed -n 2p
		bound=$(metric n3 clock_bound_seconds)
		[[ $bound == [0-9]* ]] && holds "$bound > $before" || return
		before=$bound
	done
}

is_back() {
	local now
	n3_is SYNCED || return
	echo 'n3$ raftfs clock'
	on n3 clock | sed -n 1,2p
	now=$(metric n3 clock_bound_seconds)
	[[ $now == [0-9]* ]] && holds "$now < $bound"
}

write_meanwhile() { echo "written while n3 was away" | on n1 put - /meanwhile >/dev/null; }

read_meanwhile() {
	echo 'n3$ raftfs cat /meanwhile'
	on n3 cat /meanwhile | grep 'while n3 was away'
}

start_nodes
held "three more nodes; n3 starts $((AHEAD_S / 3600)) h ahead, and its oscillator runs $FAST_PPM ppm fast" $?
echo
await names_n3
held "the status names n3" $?
echo
await corrects_itself
held "n3 is outvoted: it keeps cluster time, and corrects its offset and its drift" $?
echo
await stamps_right
held "a file that n3 writes gets the right time" $?
echo
await has_pace
held "heartbeat and election timeout follow from the measured round trips" $?
echo
await unplug_n3 && await n3_is HOLDOVER
held "n3 is cut off from the network, and holds over" $?
await bound_grows
held "its bound grows" $?
await write_meanwhile
held "n1 and n2 go on writing" $?
echo
rm "$unplugged"
await is_back
held "n3 returns, and its bound shrinks" $?
await read_meanwhile
held "n3 reads what it has missed" $?
