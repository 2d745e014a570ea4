#!/usr/bin/env bash
# Status and metrics of one node know the state of the daemons on all nodes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

says() { # N text: in the status of node N
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" status >"$W/status.$1"
	grep -q -- "$2" "$W/status.$1"
}
all_healthy() { says 1 ^healthy && says 2 ^healthy && says 3 ^healthy; }
peer_up() { # N peer daemon value
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" metrics |
		grep -qx "raftfs_peer_up{node=\"n$1\",peer=\"n$2\",daemon=\"$3\"} $4"
}
storage_port() { # N add|delete
	if [ "$2" = delete ]; then
		in_node "$1" nft delete table inet storage
		return
	fi
	in_node "$1" nft -f - <<-EOF
		table inet storage {
			chain input {
				type filter hook input priority 0;
				iifname "eth0" tcp dport 7102 reject with tcp reset
				iifname "eth0" tcp sport 7102 reject with tcp reset
			}
		}
	EOF
}

world 3
start 1 2 3
wait_until 60 all_healthy
status=$?
ok "every node calls the cluster healthy: $(head -n 1 "$W/status.1")" $status
make_leader 2
wait_until 10 peer_up 1 3 storaged 1
ok "metrics of n1 show that storaged of n3 works" $?

pause 3 storaged
wait_until 5 says 1 "n3: storaged"
status=$?
ok "n1 names a storaged that hangs on n3: $(sed -n 2p "$W/status.1")" $status
resume 3
wait_until 20 all_healthy
ok "and is healthy again" $?

pause 1 raftd
wait_until 5 says 1 "n1: raftd"
ok "n1 names its own raftd" $?
wait_until 10 says 1 "^degraded.*leader n"
status=$?
ok "and knows that the others work: $(head -n 1 "$W/status.1")" $status
resume 1
wait_until 20 all_healthy
ok "and is healthy again" $?

storage_port 3 add
wait_until 20 says 1 "no connection to storaged of n3 (10.77.7.3 port 7102)"
status=$?
ok "n1 names the port that is blocked: $(sed -n 2p "$W/status.1")" $status
storage_port 3 delete
wait_until 30 all_healthy
ok "and is healthy again" $?

crash 3
wait_until 10 says 1 "no connection to n3" && wait_until 10 says 2 "no connection to n3"
ok "n1 and n2 name a node that is down" $?
wait_until 10 peer_up 1 3 raftd 0
ok "and so do their metrics" $?
