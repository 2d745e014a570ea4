#!/usr/bin/env bash
# The ClockBound segments of three nodes with clockbound_cluster. The reference is 0.4 s
# wide, the wall clock of n3 is 20 s ahead, and n2 writes version 1.
if [ -z "${OWN_NETWORK:-}" ] && unshare -n true 2>/dev/null; then
	OWN_NETWORK=1 exec unshare -n bash "$0"
fi
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
if [ -z "${OWN_NETWORK:-}" ]; then
	skip "the bound among nodes" "no network namespace; it needs root"
	exit
fi
# shellcheck source=tests/system/clock/tiers.sh
. tests/system/clock/tiers.sh
ip link set lo up

DEVICES=(python3 tests/system/clock/devices.py)
# The option has room for 255 bytes, and the tree may be deep.
D=$(mktemp -d /tmp/cluster_bound.XXXXXX)
checker=
before_end() {
	[ -z "$checker" ] || kill "$checker"
	end_hosts
	rm -r "$D"
}
segment_is() { "${DEVICES[@]}" bound "$D/$1" "${3:-0}" "$2" >"$W/segment"; } # file status [seconds]

echo 200000 >"$W/kernel"
sections=$(for n in 1 2 3; do node_section "n$n" $n 127.0.0.1 "71${n}0"; done)
run_node() { # number, file, version, seconds ahead
	time_sync="reference = system clockbound_cluster = true
		clockbound = \"$D/$2\" clockbound_version = $3" host "n$1" "n$1" a "$sections"
	run_host "n$1" node $(($1 * 60 - 120)) env "KERNELTIME_FILE=$W/kernel" \
		"SKEW_WALL_NS=$(($4 * 1000000000))" "LD_PRELOAD=$B/kerneltime.so:$B/skew.so" \
		"$B/raftfs-supervisor"
}
run_node 1 n1/shm0 2 0
run_node 2 n2/shm 1 0
run_node 3 n3/shm0 2 20

await of n1 '.utc_bound_ns > 1e8' && await segment_is n1/shm0 synchronized &&
	await segment_is n2/shm synchronized
ok "both versions have a bound below that to UTC" $?
cat "$W/segment"
await segment_is n3/shm0 synchronized 20
ok "the interval of a wrong clock reaches the others" $?

"${DEVICES[@]}" order "$W/stop" "$D/n1/shm0" 0 "$D/n2/shm" 0 "$D/n3/shm0" 20 >"$W/order" 2>&1 &
checker=$!
await test -s "$W/order" && await on n1 leader transfer n1
end_host n1
await segment_is n2/shm synchronized 20
ok "without the leader, the interval covers the remaining majority" $?
end_host n3
await segment_is n2/shm unknown
ok "there is no bound without a majority" $?
touch "$W/stop"
wait "$checker"
n=$? checker=
ok "all readings were in order: $(tail -n 1 "$W/order")" $n
