#!/usr/bin/env bash
# The interval of heartbeats follows the clocks and the network, and
# `raftfs status nodes` shows it with its reason.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
. tests/system/lib/attempts.sh

ways=()
before_end() { kill "${ways[@]}" 2>/dev/null; }

delay() { # N: all that it receives is 150 ms late
	(exec "$ON" "$1" "$B/tests/system/programs/delay" slow0 150) >"$W/delay$1" &
	ways+=($!) # exec'ed: its own pid
	wait_until 5 grep -q ready "$W/delay$1" || return 1
	in_node "$1" sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.slow0.rp_filter=0
	in_node "$1" nft -f - <<-EOF
		table netdev slow {
			chain in {
				type filter hook ingress device "eth0" priority 0;
				ip saddr 10.77.7.0/24 fwd to "slow0"
			}
		}
	EOF
}
shows() { # N interval reason: both are patterns
	status_says "$1" "^heartbeat of n.: $2 (.*$3" nodes
}
count_messages() {
	local before after began_us=${EPOCHREALTIME/[.,]/}
	leader=$(await_leader 1) && before=$(number "$leader" messages_sent) && sleep 2 &&
		after=$(number "$leader" messages_sent) || return
	sent=$((after - before)) took_us=$((${EPOCHREALTIME/[.,]/} - began_us))
	echo "# $sent messages in $took_us us"
}
# The leader of two followers has sent less than 6 messages a second.
were_few() { leads "$leader" && ((sent * 1000000 < 6 * took_us)); }
is_settled() { count_messages && were_few; }
has_metric() { "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" metrics | grep -c "$2"; }
leader_has_metric() { has_metric "$(leader_by 1)" "$1"; }

# With the defaults, a busy host would count as a slow network.
extra_conf='raft { election_timeout_min = 400ms heartbeat_min = 100ms }'
world 3
start 1 2 3
wait_until 60 shows 3 '100.00 ms' heartbeat_min
ok "synchronised clocks on a quick network: 100 ms" $?

in_node 3 nft add rule inet cut loss udp dport 7103 drop
kill_daemon 3 timesyncd
wait_until 30 shows 1 '50.00 ms' 'halved, because the clock of n. is not synchronised'
ok "a clock is UNSYNCED: 50 ms" $?
wait_until 10 status_says 1 '"heartbeat_ns":50000000,"heartbeat_reason":"unsynced"' nodes --json
ok "JSON has interval and reason" $?
wait_until 10 leader_has_metric '^raftfs_raft_heartbeat_reason{.*reason="unsynced"} 1$'
ok "and so have the metrics" $?
heal
wait_until 30 shows 1 '100.00 ms' heartbeat_min
ok "it is SYNCED again: 100 ms" $?

if [ ! -e /dev/net/tun ]; then
	skip "a slow network" "no /dev/net/tun to delay packets by"
	exit
fi
stop 1 2 3
for_each delay 1 2 3
ok "round trips take 300 ms" $?
start 1 2 3
wait_until 60 shows 1 '600.00 ms' 'round trips'
ok "a slow network: 600 ms" $?
# The first entries of a term cause more messages.
wait_until 30 is_settled && each_attempt 3 count_messages were_few
ok "the leader sends that seldom" $?
wait_until 30 rfs 1 put "$SELF" /file
ok "and the cluster takes a write" $?
