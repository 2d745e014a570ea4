#!/usr/bin/env bash
# Single hosts with oscillators that are far off: the page contains UTC from the first answer
# on, and its bound grows around the measured rate.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/single.sh
. tests/system/clock/single.sh

faces() { python3 tests/system/clock/clockfaces.py "$@"; }
grows_within() { # N, least and most ppm
	local ppm
	ppm=$(faces growth "$W/n$1/run/clock.page") &&
		[ "$ppm" -ge "$2" ] && [ "$ppm" -le "$3" ]
}

world 1
serve_time 127.0.0.11 0 1123
echo '{"dispersion": 0.7}' >"$W/wide.json"
"$ON" 1 python3 tests/system/clock/ntp.py script 127.0.0.12 1123 "$W/wide.json" &
server=$!
start_single 4 'servers = "127.0.0.12:1123,poll=2s" bound_growth_ppm = 10000 serve_ntp = 123'
prefix[2]="env LD_PRELOAD=$B/skew.so SKEW_RAW_PPM=90000"
prefix[3]="env LD_PRELOAD=$B/skew.so SKEW_RAW_PPM=-50000"
start_single 2 'servers = "127.0.0.11:1123"'
start_single 3 'servers = "127.0.0.11:1123" bound_growth_ppm = 5000'
# The rate is measured for a while before the server is lost.
wait_until 60 is_synced 4 && sleep 14
kill $server
wait_until 60 is_synced 2 && faces wall "$W/n2/run/clock.page:90000"
ok "a host that runs 9 % fast has a true bound" $?
wait_until 60 is_synced 3 && faces wall "$W/n3/run/clock.page:-50000"
ok "so has one that runs 5 % slow" $?
wait_until 90 grows_within 2 200 4000 && wait_until 90 grows_within 3 5000 9000
ok "the bound grows by bound_growth_ppm" $?
states_little() {
	in_node 1 python3 tests/system/clock/ntp.py query 127.0.0.1 |
		awk '{ good = $1 == 0 && $4 > 0.7 && $4 < 0.8 } END { exit !good }'
}
wait_until 90 shows 4 tracking 'UTC +UNSYNCED[,:]' && states_little
ok "beyond a second cluster time is not called UTC, but NTP clients are told a slow growth" $?
has_wide_bound() { clock_of 5 --json | jq -e '.nodes[0].clock.utc_bound_ns > 0.95e9'; }
start_single 5 'servers = "127.0.0.1"'
wait_until 30 is_synced 5 && has_wide_bound
ok "a raftfs client of that host takes the proven bound" $?
