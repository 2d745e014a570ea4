#!/usr/bin/env bash
# make bench-stack: writes and linearizable reads through all of raftfs (libraftfs,
# storaged, raftd), beside Debian's etcd by its native gRPC interface. Three nodes
# each on loopback, 256-byte values, every write synced, the same disk; in turns,
# ROUNDS times. Each client has a connection of its own. raftfs-bench(1) loads
# raftfs, and etcdload.c loads etcd's leader.
#
# Names: stack.NODE.OP.CLIENTS, where NODE is leader or follower and OP is put or
# lread. Then follows raftfs or etcd for the median of the operations a second, or
# ratio_etcd for the median of the ratio within a round; above 1, raftfs is faster.
# raftfs.p50_us and the like are durations.
#
#	ROUNDS=5 EACH=2 CLIENTS="1 16 64 256" OPS="put lread"
set -eu
shopt -s inherit_errexit
cd "$(dirname "$0")/../.."
B=$(realpath "${B:-build}")
if [ "$(id -u)" = 0 ] && [ -z "${STACK_ALONE:-}" ]; then
	export STACK_ALONE=1 B
	RUNLEVEL=1 sh tests/runner/deps.sh etcd-server etcd-client
	exec unshare --net --pid --fork --kill-child --mount-proc \
		bash tests/bench/stack.sh
fi
D=$B/bench-stack
ROUNDS=${ROUNDS:-5}
EACH=${EACH:-2}
CLIENTS=${CLIENTS:-1 16 64 256}
OPS=${OPS:-put lread}
SIZE=256
# shellcheck source=tests/bench/etcd.sh
. tests/bench/etcd.sh

finish() {
	local status=$?
	stop_etcd
	"$B/raftfs" cluster down --dir "$D/cluster" >/dev/null 2>&1
	rm -rf "$D"
	exit $status
}
trap finish EXIT

field() { grep -oP "\"$1\": ?\K[0-9.]+" <<<"$2"; } # name json

# Prints the lines of figures.awk for a result in the JSON of raftfs-bench.
record() { # name system json
	if [ "$(field errors "$3")" != 0 ]; then
		echo "bench-stack: operations of $2 failed in $1: $3" >&2
		exit 1
	fi
	echo "$1 $round $2 $(field ops_s "$3")"
	echo "$1.$2 $round p50_us $(field p50_us "$3")"
	echo "$1.$2 $round p99_us $(field p99_us "$3")"
}

compare() { # op clients
	local node ours theirs
	theirs=$("$B/tests/bench/etcdload" "774$etcd" "${1/lread/get}" "$2" "$2" "$EACH" "$SIZE")
	for node in leader follower; do
		ours=$("$B/raftfs-bench" raft "$1" --clients "$2" --seconds "${EACH}s" --size "$SIZE" \
			--endpoints "$D/cluster/${!node}/run/files.sock")
		record "stack.$node.$1.$2" raftfs "$ours"
		record "stack.$node.$1.$2" etcd "$theirs"
	done
}

rm -rf "$D"
mkdir -p "$D"
[ "$(id -u)" != 0 ] || ip link set lo up
"$B/raftfs" cluster up --nodes 3 --dir "$D/cluster" >/dev/null
leader=$("$B/raftfs" -d "$D/cluster" leader | grep -o 'n[1-3]' | head -n 1)
# shellcheck disable=SC2034 # read by its name
follower=$([ "$leader" = n1 ] && echo n2 || echo n1)
for i in 0 1 2; do start_etcd "$i"; done
etcd=$(etcd_leader)
echo "$("$B/raftfs-bench" --version) beside etcd $(etcd --version | sed -n 's/^etcd Version: //p')"
for op in $OPS; do
	for clients in $CLIENTS; do
		for round in $(seq "$ROUNDS"); do
			compare "$op" "$clients"
		done >"$D/values"
		awk -f tests/bench/figures.awk "$D/values"
	done
done
