#!/usr/bin/env bash
# make bench-stack: writes and linearizable reads through all of raftfs (client,
# storaged, raftd), beside Debian's etcd by its native gRPC interface. Three nodes
# each on loopback, 256-byte values, every write synced, the same disk; in turns,
# ROUNDS times. Both are loaded by one thread that speaks their own protocol.
#
# Names: stack.put.CLIENTS.*, stack.lread.CLIENTS.* through the leader's files.sock,
# stack.follower.* through a follower's, etcd.grpc.* for etcd's leader: ops_s, p50_us
# and p99_us, medians of the rounds. stack.*.ratio_etcd is the median of the ratio
# of ops_s within a round; above 1, raftfs is faster.
#
#	ROUNDS=3 EACH=3 CLIENTS="1 16 64 256"
set -eu
cd "$(dirname "$0")/../.."
B=$(realpath "${B:-build}")
if [ "$(id -u)" = 0 ] && [ -z "${STACK_ALONE:-}" ]; then
	export STACK_ALONE=1 B
	RUNLEVEL=1 sh tests/deps.sh etcd-server etcd-client
	exec unshare --net --pid --fork --kill-child --mount-proc \
		bash tests/bench/stack.sh
fi
D=$B/bench-stack
ROUNDS=${ROUNDS:-3}
EACH=${EACH:-3}
CLIENTS=${CLIENTS:-1 16 64 256}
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

# once ROUND WHO OP CLIENTS: "WHO.OP.CLIENTS ROUND OPS_S P50 P99"
once() {
	local op=$3 connections=$(($4 < 32 ? $4 : 32)) line
	if [ "$2" = etcd.grpc ]; then
		[ "$op" = put ] || op="get"
		line=$("$B/tests/bench/etcdload" "774$etcd" "$op" "$4" \
			"$connections" "$EACH" "$SIZE")
	else
		line=$("$B/tests/bench/stackload" "${socket[$2]}" "$op" "$4" \
			"$connections" "$EACH" "$SIZE")
	fi
	sed -E "s/.*\"ops_s\": ?([0-9.]+).*\"p50_us\": ?([0-9.]+).*\"p99_us\": ?([0-9.]+).*/$2.$3.$4 $1 \1 \2 \3/" <<<"$line"
}

rm -rf "$D"
mkdir -p "$D"
[ "$(id -u)" != 0 ] || ip link set lo up
"$B/raftfs" cluster up --nodes 3 --dir "$D/cluster" >/dev/null
leader=$("$B/raftfs" -d "$D/cluster" leader | grep -o 'n[1-3]' | head -n 1)
follower=$([ "$leader" = n1 ] && echo n2 || echo n1)
declare -A socket=([stack]=$D/cluster/$leader/run/files.sock
	[stack.follower]=$D/cluster/$follower/run/files.sock)
for i in 0 1 2; do start_etcd "$i"; done
etcd=$(etcd_leader)
for round in $(seq "$ROUNDS"); do
	for op in put lread; do
		for clients in $CLIENTS; do
			for who in stack stack.follower etcd.grpc; do
				once "$round" "$who" "$op" "$clients"
			done
		done
	done
done >"$D/values"
sort -s -k1,1 "$D/values" | awk '
	function median(list, n,    i, j, t) {
		for (i = 2; i <= n; i++)
			for (j = i; j > 1 && list[j - 1] > list[j]; j--) {
				t = list[j]; list[j] = list[j - 1]; list[j - 1] = t
			}
		return n % 2 ? list[(n + 1) / 2] : (list[n / 2] + list[n / 2 + 1]) / 2
	}
	function say(name, column,    r) {
		for (r = 1; r <= rounds; r++) list[r] = value[name, r, column]
		return median(list, rounds)
	}
	{
		if (!($1 in seen)) order[++names] = $1
		seen[$1]; rounds = $2 > rounds ? $2 : rounds
		for (c = 3; c <= 5; c++) value[$1, $2, c] = $c
	}
	END {
		for (n = 1; n <= names; n++) {
			name = order[n]
			printf "figure %s.ops_s %.0f\n", name, say(name, 3)
			printf "figure %s.p50_us %.0f\n", name, say(name, 4)
			printf "figure %s.p99_us %.0f\n", name, say(name, 5)
			if (name ~ /^etcd/) continue
			peer = name
			sub(/^stack(\.follower)?/, "etcd.grpc", peer)
			for (r = 1; r <= rounds; r++)
				list[r] = value[name, r, 3] / value[peer, r, 3]
			printf "figure %s.ratio_etcd %.2f\n", name,
				median(list, rounds)
		}
	}' | awk -f tests/bench/targets.awk tests/bench/targets.txt -
