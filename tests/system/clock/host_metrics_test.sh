#!/usr/bin/env bash
# A node, a single host and a follower have metrics, with the offset of the host's clock.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

SERVER='time_sync { reference = "ntp" servers = "10.77.7.2" }'
declare -A address=([1]=127.0.0.1:7103 [2]=127.0.0.1:7103 [3]=10.77.7.3:9100)

launch() { # N program arguments...
	"$ON" "$1" "$B/$2" "${@:3}" --config "$W/n$1/raftfs.conf" \
		>>"$W/n$1/log" 2>&1 &
}
scrape() { in_node "$1" curl -fsS -m 20 --noproxy '*' "http://${address[$1]}/metrics" >"$W/metrics"; }
has_offset() { grep -Eq '^raftfs_clock_host_offset_seconds\{.*\} -(999|1000)\.' "$W/metrics"; }
serves_offset() { scrape "$1" && has_offset; }
prints_offset() { "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" metrics >"$W/metrics" && has_offset; }
has_no_offset() { # N value of raftfs_up
	scrape "$1" && grep -q "^raftfs_up{.*timesyncd\"} $2" "$W/metrics" &&
		! grep ^raftfs_clock_host_offset "$W/metrics"
}
ports() { in_node "$1" ss -Hltn | awk '{ print $4 }'; }

world 3 1
extra_conf="$SERVER client \"n3\" { allow = \"none\" $(cat "$W/n3/key.line") }"
node_conf 1 >"$W/n1/raftfs.conf"
echo "data_dir = \"$W/n2/data\" run_dir = \"$W/n2/run\" $SERVER" >"$W/n2/raftfs.conf"
sed '/^self\|_dir\|^key_file/s/n1\([/"]\)/n3\1/' "$W/n1/raftfs.conf" >"$W/n3/raftfs.conf"
echo 'metrics { address = "10.77.7.3" port = 9100 }' >>"$W/n3/raftfs.conf"

launch 3 raftfs-monitor
wait_until 30 has_no_offset 3 0
ok "the metrics show a timesyncd that does not run" $?
for n in 2 3; do
	launch $n raftfs-timesyncd --foreground
	supervisor_pid[$n]=$!
done
wait_until 30 has_no_offset 3 1
ok "a host without a bound has no offset" $?
falls_back() { ! prints_offset 2 && grep -q '^raftfs_clock_quality.*HOLDOVER"} 1' "$W/metrics"; }
wait_until 60 falls_back && ! grep ^raftfs_clock_host_offset "$W/metrics"
ok "nor has a host whose servers are silent" $?
grep -q '^raftfs_clock_bound_seconds{.*} +Inf$' "$W/metrics" && ! grep ^raftfs_clock_peer_delay "$W/metrics"
ok "its bound is infinite, and its servers have no round trip" $?
"$ON" 2 python3 tests/system/clock/ntp.py serve 10.77.7.2 123 1000 &
kill -HUP "${supervisor_pid[2]}" # ends the pause after unanswered requests
start 1
wait_until 90 for_each prints_offset 1 2 3
ok "raftfs metrics prints the offset on each kind of host" $?
[ -z "$(ports 2)" ]
ok "timesyncd opens no port for them" $?
launch 2 raftfs-monitor
wait_until 30 for_each serves_offset 1 2 3 && [ "$(ports 2)" = 127.0.0.1:7103 ]
ok "raftfs-monitor serves them, by default on loopback" $?

run_another() { in_node 2 timeout 30 "$B/raftfs-monitor" --config "$W/n2/raftfs.conf" 2>"$W/err"; }
run_another
[ $? = 1 ] && grep -q 'cannot listen on 127.0.0.1 port 7103: Address already in use' "$W/err"
ok "a port in use is an error" $?
echo 'metrics { enabled = false }' >>"$W/n2/raftfs.conf"
run_another && grep -q 'metrics.enabled is false' "$W/err"
ok "metrics.enabled is obeyed" $?
! grep 'sandbox refused' "$W"/n?/log
ok "the sandbox refused nothing" $?
