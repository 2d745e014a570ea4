#!/usr/bin/env bash
# The reference is 0.2 s wide. The timeline stays narrow on nodes, a relay and a leaf,
# and orders their events while leaders change and die. Then the same in a mesh.
if [ -z "${OWN_NETWORK:-}" ] && unshare -n true 2>/dev/null; then
	OWN_NETWORK=1 exec unshare -n bash "$0"
fi
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
if [ -z "${OWN_NETWORK:-}" ]; then
	skip "commit waits" "no network namespace; it needs root"
	exit
fi
# shellcheck source=tests/system/clock/tiers.sh
. tests/system/clock/tiers.sh
ip link set lo up
checker=
before_end() {
	[ -z "$checker" ] || kill "$checker"
	end_hosts
}

NARROW='.utc_bound_ns > 5e7 and .timeline_ns > 0 and .timeline_bound_ns < 1e7'
are_narrow() { for name; do of "$name" "$NARROW" || return 1; done; }
run_node() { # number, program...
	run_host "n$1" node $(($1 * 60 - 120)) env "KERNELTIME_FILE=$W/kernel" \
		"LD_PRELOAD=$B/kerneltime.so:$B/skew.so" "${@:2}"
}
carries() { of "$1" '.timeline_ns > 0 and .timeline_bound_ns < 10'; }
has_new_carrier() { carries n2 || carries n3; }

check() { # what, program...
	local n
	for n in 1 2 3; do run_node $n "${@:2}"; done
	await are_narrow n1 n2 n3 relay leaf
	ok "$1: the timeline is narrow on all hosts, and UTC is not" $?
	rm -f "$W/pages.stop"
	python3 -B tests/system/clock/commit_wait.py order "$B" "$W/pages" >"$W/order" 2>&1 &
	checker=$!
	[ "$1" = mesh ] || await on n1 leader transfer n1
	end_host n1
	await has_new_carrier && await are_narrow n2 n3 relay leaf
	ok "$1: it is narrow again under another carrier" $?
	touch "$W/pages.stop"
	wait "$checker"
	n=$? checker=
	ok "$1: events are in order: $(<"$W/order")" $n
	end_host n2
	await of leaf '.timeline_quality == "UNSYNCED"' && await of n3 '.timeline_quality == "UNSYNCED"'
	ok "$1: there is no timeline without a majority" $?
	end_host n3
}

echo 100000 >"$W/kernel"
sections="$(for n in 1 2 3; do node_section "n$n" $n 127.0.0.1 "71${n}0"; done)
	$(client_section relay 127.0.0.1 7201) $(client_section leaf)"
quick='sync_interval = 1s timeout = 250ms'
for n in 1 2 3; do time_sync="$quick reference = \"system\"" host "n$n" "n$n" a "$sections"; done
for name in relay leaf; do time_sync=$quick host $name $name a "$sections"; done
run_alone relay relay -80
run_alone leaf leaf 80
# The followers stay, so they also meet a new cluster with lower epochs.
check mesh "$B/raftfs-timesyncd" --foreground
rm -rf "$W"/n?/data
check cluster "$B/raftfs-supervisor"
