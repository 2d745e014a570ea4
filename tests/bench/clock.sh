#!/usr/bin/env bash
# make bench-clock: what a reading costs, and how far real nodes are apart.
#
# Starts a three-node cluster on loopback, unless PAGES names the clock pages
# of nodes that run already, and looks at their pages for ten seconds. All
# nodes of one host share one raw clock, so their true difference is known.
#
# Names: clock.read.{tsc,portable,clockbound_work}.ratio: an interval read, or
# the work of a ClockBound reader, over clock_gettime(REALTIME), alternating,
# median; also .2threads, .changing (the page rewritten 1000 times a second) and
# both. Without a usable TSC one line says so, and tsc has no figure.
# clock.pairwise.{error_us,error_max_us,bound_us,violations}.
# clock.{idle,load,tight}.{bound_us,ends_us,packets_per_s,core_percent}, over 20 s
# of an idle cluster, of one with a client that puts, and of an idle one with
# target_bound = 10us: the mean bound of the worst node and the same by
# rfsclock_ends(); the time packets of all nodes; the share of a core that the
# busiest timesyncd takes.
set -eu
cd "$(dirname "$0")/../.."
B=${B:-build}
PAGES=${PAGES:-}
D=

stop() {
	[ -z "$D" ] || "$B/raftfs" cluster down --dir "$D" >/dev/null || true
	[ -z "$D" ] || rm -rf "$D"
}
trap stop EXIT

supervisor_of() { pgrep -f "^raftfs-supervisor .*$D/$1/"; }
timesyncd_of() { pgrep -P "$(supervisor_of "$1")" -f raftfs-timesyncd; }

# A line for each node: the time, nanoseconds on a core, and packets sent.
counts() {
	local node
	for node in n1 n2 n3; do
		echo "$node $EPOCHREALTIME" \
			"$(cut -d ' ' -f 1 "/proc/$(timesyncd_of $node)/schedstat")" \
			"$("$B/raftfs" -c "$D/$node/raftfs.conf" metrics |
				sed -n 's/.*clock_packets_total.*"out".* //p')"
	done
}

bound_and_cost() { # name
	local before
	before=$(counts)
	# shellcheck disable=SC2086 # one word per page
	"$B/tests/bench/clock" --bound "$1" $PAGES
	{ echo "$before" && counts; } | awk -v name="$1" '
		$1 in at {
			s = $2 - at[$1]
			packets += ($4 - sent[$1]) / s
			share = ($3 - used[$1]) / s / 1e7
			if (share > most) most = share
		}
		{ at[$1] = $2; used[$1] = $3; sent[$1] = $4 }
		END {
			printf "figure clock.%s.packets_per_s %.1f 1/s\n", name, packets
			printf "figure clock.%s.core_percent %.3f %%\n", name, most
		}'
}

bounds_and_costs() {
	local node load
	bound_and_cost idle
	"$B/tests/bench/stackload" "$D/n1/run/files.sock" put 1 1 600 100 >/dev/null &
	load=$!
	sleep 2
	bound_and_cost load
	kill $load
	wait $load || true
	for node in n1 n2 n3; do
		echo 'time_sync { target_bound = 10us }' >>"$D/$node/raftfs.conf"
		kill -HUP "$(supervisor_of $node)"
	done
	sleep 5
	bound_and_cost tight
}

if [ -z "$PAGES" ]; then
	D=$(mktemp -d "${TMPDIR:-/tmp}/raftfs-bench-clock.XXXXXX")
	"$B/raftfs" cluster up --nodes 3 --dir "$D" --base-port 7960 >/dev/null
	sleep 15 # drifts are learnt from ten exchanges
	PAGES=$(find "$D" -name clock.page | sort)
fi
# shellcheck disable=SC2086 # one word per page
"$B/tests/bench/clock" $PAGES
[ -z "$D" ] || bounds_and_costs
"$B/raftfs-clocksim" --seeds 3 --figures
