#!/usr/bin/env bash
# Each of the seven parameters of time_sync has its effect. The nodes of one
# cluster have different settings, so the parts run side by side.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

configure() { # N settings...
	{
		node_conf "$1"
		echo "time_sync { ${*:2} }"
	} >"$W/n$1/raftfs.conf"
}
reload() { # N settings...
	configure "$@" && kill -HUP "${supervisor_pid[$1]}"
}
# A Python expression over node N's clock, c, and its sources by name, p.
value() { # N expression
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" clock sources --json | python3 -Sc "
import json, sys
c = next(n for n in json.load(sys.stdin)['nodes'] if n['name'] == 'n$1')['clock']
p = {row['name']: row for row in c['peers']}
print($2)"
}
holds() { [ "$(value "$@" 2>/dev/null)" = True ] || ! sleep 0.4; }
known() { # N expression: waits for its value
	local end=$((SECONDS + 80))
	until value "$@" 2>/dev/null; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.1
	done
}
is() { holds "$1" "c['quality'] == '$2'"; } # N quality
synced() { is "$1" SYNCED; }

# Polls that are 60 ms apart are no burst. No other option asks for them.
QUICK='sync_interval = 60ms timeout = 60ms'
# Whether the node is busy must not matter.
FEW='min_peers = 2 max_peers = 2 busy_bound = 1min'

sync_interval_and_target_bound() {
	wait_until 10 holds 2 "c['poll_ns'] == 60e6 and p['n1']['answered'] > 100"
	ok "a short sync_interval is the time between polls" $?
	wait_until 10 holds 5 "1e9 < c['poll_ns'] < 10e9"
	ok "below a long one, target_bound decides" $?
	reload 5 "$FEW" target_bound = 1s
	wait_until 10 holds 5 "c['poll_ns'] == 60e9"
	ok "with a wide target_bound, the default sync_interval is the limit" $?
}

max_peers() {
	local chosen="sum(row['chosen'] for row in p.values())"
	wait_until 10 holds 5 "$chosen == 2 and p['n1']['chosen'] and c['quality'] == 'SYNCED'"
	ok "max_peers = 2 asks the leader and one more of four peers" $?
	wait_until 10 holds 3 "$chosen == 4"
	ok "the default asks all four" $?
}

history_size() {
	wait_until 20 holds 2 "p['n1']['answered'] > 100 and p['n1']['points'] == 3"
	ok "history_size = 1 estimates from 3 exchanges" $?
	wait_until 20 holds 3 "p['n1']['answered'] > 100 and p['n1']['points'] == 48"
	ok "history_size = 10 from 48" $?
	wait_until 20 holds 4 "p['n1']['points'] > 60"
	ok "history_size = 64 from more than 60" $?
}

# Node 4 slews almost nothing, though its line is off the estimate.
hardly_slews() {
	local before
	before=$(value 4 "c['corrected_ns']") && sleep 1 &&
		holds 4 "100 * (c['corrected_ns'] - $before) < max(c['part_unslewed_ns'], 100)"
}
slews() {
	local before
	before=$(value 2 "c['corrected_ns']") && sleep 1 &&
		holds 2 "c['corrected_ns'] - $before > 100"
}
adjustment_rate() {
	wait_until 20 hardly_slews
	ok "adjustment_rate = 0.000001 corrects less than 1 % of the residual in a second" $?
	wait_until 20 slews
	ok "adjustment_rate = 1 follows even the noise" $?
}

drift_threshold() {
	expect_fault CLOCK_DRIFT n5 2 3
	wait_until 10 status_says 3 'n5: its clock runs 1[45][0-9.]* ppm faster'
	ok "the fault has the size of the drift" $?
	wait_until 10 drifting_metric
	ok "and the metrics mark the peer" $?
	wait_until 20 holds 4 "140e3 < p['n5']['drift_ppb'] < 160e3 and not p['n5']['drifting']"
	ok "drift_threshold = 0.18 allows the same drift" $?
}
drifting_metric() {
	"$BESIDE" "$B/raftfs" -c "$W/n3/raftfs.conf" metrics >"$W/metrics"
	grep -q '^raftfs_clock_peer_drifting{.*peer="n5"} 1$' "$W/metrics"
}

# A slow election timeout keeps node 1 the leader on a busy host.
extra_conf='raft { election_timeout_min = 2s }'
world 5
configure 1 min_peers = 5
configure 2 "$QUICK" history_size = 1 adjustment_rate = 1
configure 3 "$QUICK"
configure 4 "$QUICK" history_size = 64 adjustment_rate = 0.000001 drift_threshold = 0.18
configure 5 "$FEW"
prefix[5]="env LD_PRELOAD=$B/skew.so SKEW_RAW_PPM=150"
start 1 2 3 4 5
wait_until 60 leader_by 1 && make_leader 1 && wait_until 30 for_each synced 1 2 3 4 5
ok "five clocks with different settings are SYNCED" $?

parts=(sync_interval_and_target_bound max_peers history_size adjustment_rate drift_threshold)
pids=()
for part in "${parts[@]}"; do
	"$part" >"$W/$part" 2>&1 &
	pids+=($!)
done
wait "${pids[@]}"
for part in "${parts[@]}"; do
	count_results "$W/$part"
done

# -- timeout and min_peers: node 5 answers no time requests --
reload 3 sync_interval = 1h timeout = 1min target_bound = 100us
wait_until 10 holds 3 "c['poll_ns'] != 60e6 and p['n5']['reach'] & 1 == 1"
reload 5 "$FEW"
wait_until 10 holds 5 "c['poll_ns'] < 10e9"
quick=$(known 2 "p['n5']['timeouts']")
patient=$(known 3 "p['n5']['timeouts']")
began=$SECONDS
in_node 5 nft add rule inet cut loss udp dport 7103 drop
wait_until 10 holds 2 "p['n5']['timeouts'] >= $quick + 3"
ok "timeout = 60ms gives a silent peer up again and again" $?
wait_until 10 holds 3 "p['n5']['reach'] & 1 == 0" &&
	{ [ "$(known 3 "p['n5']['timeouts']")" = "$patient" ] || [ $((SECONDS - began)) -ge 55 ]; }
ok "timeout = 1min still waits for it" $?

# Its requests stop too, which the leader notices soon.
in_node 1 nft add rule inet cut loss ip saddr 10.77.7.5 udp dport 7103 drop
make_leader 1
wait_until 20 holds 1 "c['quality'] == 'HOLDOVER' and 'min_peers' in c['why'] and c['bound_ns'] < 1000"
ok "the leader is in HOLDOVER with fewer sources than min_peers" $?
reload 1 min_peers = 4
wait_until 20 is 1 SYNCED
ok "and SYNCED once min_peers asks for no more" $?
