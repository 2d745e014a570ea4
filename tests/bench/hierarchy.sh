#!/usr/bin/env bash
# make bench-hierarchy: 100 real daemons in three tiers and three sites. Needs root.
#
# Each site is a network namespace with one node, four relays and a third of the
# leaves; sites.c delays packets between them by 2 to 6 ms. Every host has a raw clock
# of its own, within 90 ppm. tests/system/programs/pages holds all pages against the leader's,
# 100 times a second, from the moment when all hosts are SYNCED.
#
#	1. FEW leaves (6): count the packets that the nodes receive, for SPAN seconds (20)
#	2. LEAVES leaves (85): the same
#	3. three changes of the leader, the last by kill -9 of its raftd; before each of
#	   them a relay is killed
#
# Names: hierarchy.{node,relay,leaf}.{bound_mean_us,error_rms_us,error_max_us,
# with_bound_percent,synced_percent}; hierarchy.{daemons,epochs,checks,violations};
# ROLE.epoch_lag_max_ms: from a new epoch on a node until the last such host has it;
# ROLE.epoch_behind_max_us: how far the new epoch's time was ahead of a page meanwhile;
# node_packets_per_s.{few,many}_leaves and their ratio; node_packets_from_leaves, in
# step 2 (the nodes lack the leaves' key, so they count each as a refusal);
# {leaf,relay}.cpu_percent and leaf.memory_kib, of one daemon.
set -u
cd "$(dirname "$0")/../.." || exit 2
B=$(realpath "${B:-build}")
FEW=${FEW:-6} LEAVES=${LEAVES:-85} SPAN=${SPAN:-20} RELAYS=12
if ! unshare -n true 2>/dev/null || [ ! -c /dev/net/tun ]; then
	echo "bench-hierarchy needs root, network namespaces and /dev/net/tun" >&2
	exit 1
fi
W=$(mktemp -d "${TMPDIR:-/tmp}/raftfs-hierarchy.XXXXXX") || exit 2
# shellcheck source=tests/system/clock/tiers.sh
. tests/system/clock/tiers.sh
site_pid=()
helpers=()

stop() {
	end_hosts
	kill "${helpers[@]}" "${site_pid[@]}" 2>/dev/null
	wait
	rm -rf "$W"
}
trap stop EXIT
trap 'exit 1' INT TERM

fail() {
	echo "bench-hierarchy: $1" >&2
	on n1 clock tree >&2
	exit 1
}

figure() { echo "figure hierarchy.$*"; }

has_own_network() { [ "$(readlink "/proc/$1/ns/net")" != "$(readlink /proc/$$/ns/net)" ]; }

make_sites() {
	local s
	for s in 1 2 3; do
		unshare -n sleep infinity &
		site_pid[s]=$!
		await has_own_network "${site_pid[s]}" || fail "no namespace"
	done
	"$B/tests/bench/sites" "${site_pid[@]}" >"$W/sites.out" &
	helpers+=($!)
	await grep -q ready "$W/sites.out" || fail "no network between the sites"
	for s in 1 2 3; do
		nsenter -t "${site_pid[s]}" -n sh -c "ip link set lo up &&
			ip address add 10.78.$s.1/16 dev wan && ip link set wan up"
	done
}

site_of() { echo $(($1 % 3 + 1)); }

start() { # host, self, number, role, program...
	local s
	s=$(site_of "$3")
	host "$1" "$2" "site$s" "$sections $([ "$4" = node ] || client_section leaves)"
	enter=(nsenter -t "${site_pid[s]}" -n)
	run_host "$1" "$4" $(($3 * 37 % 181 - 90)) "${@:5}"
}

start_leaves() { # first, last
	local i
	for i in $(seq "$1" "$2"); do
		start "l$i" leaves $((i + 20)) leaf "$B/raftfs-timesyncd" --foreground
	done
}

# All of that many leaves are SYNCED, in the third tier and the nodes' epoch.
settled() {
	{ on n1 clock tree --json || true; } | jq -en --argjson n "$1" 'input | .hosts as $all |
		[$all[] | select(.role == "leaf" and .quality == "SYNCED" and .tier == 3 and
			.epoch == ([$all[].epoch] | max))] | length == $n'
}

sum_of() { # filter, hosts
	local name
	for name in "${@:2}"; do of "$name" "$1"; done | awk '{ sum += $1 } END { print sum }'
}

# The polls after a start take about ten seconds to slow down.
node_load() {
	local before
	sleep 12
	before=$(sum_of .packets_in n1 n2 n3)
	sleep "$SPAN"
	echo "$before $(sum_of .packets_in n1 n2 n3)" | awk -v s="$SPAN" '{ print ($2 - $1) / s / 3 }'
}

leader() { on n1 leader | head -n 1 | grep '^n[1-3]$'; }
is_in_epoch_after() { of n1 ".quality == \"SYNCED\" and .epoch > $1"; }

change_leader() { # transfer or kill
	local epoch from
	await leader || fail "no leader"
	epoch=$(of n1 .epoch)
	from=$(leader)
	if [ "$1" = kill ]; then
		kill -9 "$(pgrep -P "${host_pid[$from]}" raftfs-raftd)"
	else
		await on "$from" leader transfer --force "n$((${from#n} % 3 + 1))"
	fi
	await is_in_epoch_after "$epoch" || fail "no new epoch"
}

make_sites
sections=$(
	for n in 1 2 3; do node_section "n$n" $n "10.78.$(site_of $n).1" 7100; done
	for r in $(seq $RELAYS); do
		client_section "r$r" "10.78.$(site_of $((r + 3))).1" $((7200 + r))
	done
)
for n in 1 2 3; do start "n$n" "n$n" $n node "$B/raftfs-supervisor"; done
for r in $(seq $RELAYS); do
	start "r$r" "r$r" $((r + 3)) relay "$B/raftfs-timesyncd" --foreground
done
start_leaves 1 "$FEW"
await settled "$FEW" || fail "the first leaves did not settle"
few=$(node_load)

start_leaves $((FEW + 1)) "$LEAVES"
await settled "$LEAVES" || fail "the leaves did not settle"
"$B/tests/system/programs/pages" "$W/pages" >"$W/figures" &
checker=$!
helpers+=("$checker")
refused=$(sum_of .follower_refusals n1 n2 n3)
many=$(node_load)
figure daemons ${#host_pid[@]} count
figure node_packets_per_s.few_leaves "$few" 1/s
figure node_packets_per_s.many_leaves "$many" 1/s
figure node_packets_per_s.ratio "$(awk "BEGIN { printf \"%.2f\", $many / $few }")" x
figure node_packets_from_leaves $(($(sum_of .follower_refusals n1 n2 n3) - refused)) count

r=0
for how in transfer transfer kill; do
	end_host "r$((++r))" KILL
	sleep 2
	change_leader $how
	await settled "$LEAVES" || fail "the leaves did not follow a new leader"
done
sleep 3
kill "$checker"
wait "$checker"
held=$?
sed 's/^/figure hierarchy./' "$W/figures"
cpu='.cpu_ns / .uptime_ns * 1e5 | round / 1e3'
figure leaf.cpu_percent "$(of l1 "$cpu")" %
figure relay.cpu_percent "$(of "r$RELAYS" "$cpu")" %
figure leaf.memory_kib "$(awk '/^Pss:/ { print $2 }' "/proc/${host_pid[l1]}/smaps_rollup")" KiB
[ -z "${TREE:-}" ] || on n1 clock tree
[ $held -eq 0 ]
