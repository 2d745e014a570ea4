#!/usr/bin/env bash
# make bench-scrub: the speed of a pass, its cost for clients, and its memory.
#
# Names: scrub.speed is the rate of `raftfs scrub` on one node, over the slower of
# reading the same chunk files past the page cache and hashing them from it
# (openssl). scrub.clients.OP is the rate of 16 clients of three nodes during a
# background pass, over that without one. Each is the median of ROUNDS alternating
# pairs. scrub.memory_kib.MIB is storaged's peak anonymous memory in a pass.
set -euo pipefail
# shellcheck source=tests/bench/alone.sh
. "$(dirname "$0")/alone.sh"
ROUNDS=${ROUNDS:-5}
MIB=${MIB:-1024}
LOAD_SECONDS=${LOAD_SECONDS:-3}

median() { sort -n | awk '{ v[NR] = $1 } END { printf "%.2f\n", v[int((NR + 1) / 2)] }'; }
fill() { head -c "$2M" /dev/zero | openssl enc -aes-128-ctr -pbkdf2 -k "$1" | rfs put - "/$1"; }
took_us() {
	local began=${EPOCHREALTIME/[.,]/}
	"$@" >/dev/null 2>&1
	echo $((${EPOCHREALTIME/[.,]/} - began))
}
# shellcheck source=tests/system/lib/chunks.sh
. "$(dirname "$0")/../system/lib/chunks.sh"
each_chunk() { # read|hash; the first goes past the page cache
	chunk_slots "$D/n1/data" | python3 -c '
import hashlib, mmap, os, sys
buffer = memoryview(mmap.mmap(-1, 4 << 20))
for path, offset, size in map(str.split, sys.stdin):
    fd = os.open(path, os.O_DIRECT if sys.argv[1] == "read" else os.O_RDONLY)
    got = os.preadv(fd, [buffer[:int(size) + 4095 & ~4095]], int(offset))
    if sys.argv[1] == "hash":
        hashlib.sha256(buffer[:got])
    os.close(fd)' "$1"
}
hash_all() { each_chunk hash; }
read_all() { each_chunk read; }

peak_kib() {
	local pid scrub peak=0 now
	# A restart drops the buffers of the upload.
	{ cluster down && cluster up; } >&2
	pid=$(pgrep -x raftfs-storaged)
	rfs scrub >/dev/null 2>&1 &
	scrub=$!
	while kill -0 $scrub 2>/dev/null; do
		now=$(awk '/^RssAnon/ { print $2 }' "/proc/$pid/status")
		peak=$((now > peak ? now : peak))
		sleep 0.02
	done
	echo $peak
}

speed() {
	local reading hashing scrubbing
	for _ in $(seq "$ROUNDS"); do
		reading=$(took_us read_all) hashing=$(took_us hash_all) scrubbing=$(took_us rfs scrub)
		echo "read $reading us, hash $hashing us, scrub $scrubbing us" >&2
		echo "$((reading > hashing ? reading : hashing)) $scrubbing"
	done | awk '{ print $1 / $2 }' | median
}

# Without its file, a node begins a pass when it starts.
restart_with() { # scrub_interval
	local node
	cluster down
	for node in "$D"/n[123]; do
		mkdir -p "$node/conf.d"
		echo "storage { scrub_interval = $1 }" >"$node/conf.d/scrub.conf"
		rm -f "$node/data/storaged/scrub"
	done
	cluster up
}
rate() {
	"$B/raftfs-bench" raft "$1" --endpoints "$D" --clients 16 --seconds "$LOAD_SECONDS" |
		sed -E 's/.*"ops_s": ([0-9.]+).*/\1/'
}

cluster up --nodes 1
fill first $((MIB / 4))
echo "figure scrub.memory_kib.$((MIB / 4)) $(peak_kib)"
fill rest $((MIB - MIB / 4))
echo "figure scrub.memory_kib.$MIB $(peak_kib)"
hash_all >/dev/null
echo "figure scrub.speed $(speed)"
remove_cluster

cluster up --nodes 3
fill data $((MIB / 2))
for _ in $(seq "$ROUNDS"); do
	restart_with 0
	put=$(rate put) lread=$(rate lread)
	restart_with 7d
	echo "$put $lread $(rate put) $(rate lread)"
	[ "$(rfs scrub status | grep -c running)" = 3 ] || { echo "a pass ended early; raise MIB" >&2 && exit 1; }
done >"$D/rates"
echo "figure scrub.clients.put $(awk '{ print $3 / $1 }' "$D/rates" | median)"
echo "figure scrub.clients.lread $(awk '{ print $4 / $2 }' "$D/rates" | median)"
