#!/usr/bin/env bash
# Somebody delays time packets alone, from their first on: beside TCP it shows,
# is named and logged, and the clock goes the other way round.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

if [ ! -e /dev/net/tun ]; then
	skip "$TEST" "no /dev/net/tun to delay packets by"
	exit
fi
# shellcheck source=tests/system/lib/delay.sh
. tests/system/lib/delay.sh

row() { # N SOURCE FIELD: of n's view of that source
	"$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" clock sources --json | python3 -c "
import json, sys
for node in json.load(sys.stdin)['nodes']:
	if node['name'] != 'n$1':
		continue
	for peer in node['clock']['peers']:
		if peer['name'] == '$2':
			print(peer.get('$3'))"
}
in_doubt() { [ "$(row "$1" "$2" doubtful)" = True ]; }
trusted() { [ "$(row "$1" "$2" doubtful)" = False ]; }
sees_tcp() { [ "$(row "$1" "$2" tcp_rtt_ns)" -gt 0 ]; }
synced() {
	"$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" clock wait --timeout 1s
}

extra_conf='time_sync { sync_interval = 300ms timeout = 300ms }'
world 3
delay 2 1 8
ok "time packets of n1 reach n2 8 ms late" $?
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
wait_until 20 grep -q 'all children are ready' "$W/n2/log"
if grep -q 'probes are off\|probe .* is off' "$W/n2/log"; then
	skip "$TEST" "$(grep -m 1 'probes\? .*off' "$W/n2/log")"
	exit
fi
for n in 1 2 3; do
	wait_until 30 synced "$n"
	ok "n$n is synchronised" $?
done
# The leader follows no other clock.
if [ "$(leader_by 1)" = 2 ]; then
	make_leader 3
	ok "n3 leads instead of n2" $?
fi
wait_until 30 sees_tcp 2 n1
ok "n2 sees TCP's round trips to n1" $?
wait_until 30 in_doubt 2 n1
ok "and doubts the way of its time packets" $?
wait_until 90 grep -q 'node 1: time packets take .* TCP takes .*in doubt' "$W/n2/log"
ok "which its log says" $?
"$BESIDE" "$B/raftfs" -c "$W/n2/raftfs.conf" clock sources | tee "$W/sources" |
	grep -q 'n1 .*way in doubt: TCP takes'
ok "and raftfs clock sources" $?
"$BESIDE" "$B/raftfs" -c "$W/n2/raftfs.conf" clock selectdata |
	grep -q 'n1 .*yes.*way in doubt'
ok "and selectdata, where its vote still counts" $?
others_trusted() { trusted 2 n3 && trusted 3 n1; }
wait_until 10 others_trusted
ok "no other way is doubted" $?
pages_overlap 1 2 3 >"$W/overlap"
ok "all three clocks agree within their bounds" $?

in_node 2 nft delete table netdev slow
wait_until 60 trusted 2 n1
ok "with the delay gone the way is trusted again" $?
wait_until 5 grep -q 'node 1: time packets are no longer far slower' "$W/n2/log"
ok "which the log says, with how long it was" $?
