#!/usr/bin/env bash
# A single host's servers: min_peers, max_peers, max_rtt and poll=, servers from DHCP, and the
# addresses from which it answers. tests/real/hosts has the real DHCP clients.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/single.sh
. tests/system/clock/single.sh

sh tests/runner/deps.sh chrony || exit 1
hook() { # file, VARIABLE=VALUE..., sh -s ARGUMENTS...
	sed 's|@PREFIX@/libexec/raftfs|contrib/dhcp|' "contrib/dhcp/$1" |
		env RAFTFS_DHCP_DIR="$W/dhcp" interface=eth0 "${@:2}"
}
lacks() { shows "$1" sources remark && ! shows "$1" sources "$2"; } # N source
is_unsynced() { ! is_synced "$1"; }                                             # N
has_two_spares() { [ "$(clock_of 4 sources | grep -c 'a spare')" = 2 ]; }
# chronyd -Q only measures. It drops an answer from another address.
answers() { # at, from
	in_node 1 chronyd -Q -u root -t 10 "pidfile $W/chronyd.pid" "bindacqaddress $2" \
		"server $1 port 1123 iburst maxsamples 1" 2>&1 | grep -q 'System clock wrong by'
}

world 1
in_node 1 ip address add fd00::1/128 dev lo nodad
in_node 1 ip address add fd00::2/128 dev lo nodad
in_node 1 ip address add 192.0.2.1/32 dev lo
serve_time 192.0.2.1
for n in 1 2 3; do serve_time 127.0.1.$n; done
echo '{"hold": 0.05}' >"$W/slow.json"
"$ON" 1 python3 tests/system/clock/ntp.py script 127.0.1.5 123 "$W/slow.json" &
echo '{"hold": 1.7}' >"$W/far.json"
"$ON" 1 python3 tests/system/clock/ntp.py script 127.0.1.6 123 "$W/far.json" &
start_single 9 'servers = "127.0.1.6"'
start_single 2 'servers = "127.0.1.1" min_peers = 2 serve_ntp = 1123'
start_single 3 'servers = "127.0.1.1 127.0.1.2 127.0.1.4" min_peers = 3'
start_single 4 'servers = "127.0.1.9 127.0.1.1 127.0.1.2 127.0.1.3" min_peers = 2 max_peers = 2'
start_single 5 "servers_dir = \"$W/dhcp\""
start_single 6 'servers = "127.0.1.5" max_rtt = 20ms'
start_single 7 'servers = "127.0.1.5" max_peers = 2'
start_single 8 "servers = \"127.0.1.1\" servers_dir = \"$W/none\" min_peers = 2"

wait_until 10 is_synced 2
ok "min_peers asks for no more servers than are configured" $?
wait_until 20 shows 8 sources min_peers && is_unsynced 8
ok "unless DHCP may name more" $?
wait_until 10 shows 3 sources '127.0.1.4.*never answered' && keeps_for 3 is_unsynced 3 &&
	shows 3 sources min_peers
ok "two of three servers are too few for min_peers = 3" $?
serve_time 127.0.1.4
kill -HUP "${supervisor_pid[3]}"
wait_until 10 is_synced 7 && wait_until 10 shows 6 sources max_rtt && is_unsynced 6
ok "an answer that is slower than max_rtt is not used" $?

wait_until 10 answers 127.0.2.2 127.0.2.1 && wait_until 10 answers fd00::2 fd00::1
ok "NTP answers come from the address that was asked, by IPv4 and IPv6" $?

hook client-hook reason=BOUND 'new_ntp_servers=127.0.1.1 * pool://x' sh -s &&
	grep -qx NTP=127.0.1.1 "$W/dhcp/eth0.dhcp4.servers" && wait_until 10 is_synced 5
ok "a host without servers takes those of a DHCP lease" $?
printf '%s\n' DNS=127.0.1.8 'NTP=nts://127.0.1.7 a..b fd00::1 127.0.1.3' >"$W/state"
ln -s "$W/state" "$W/dhcp/networkd.servers"
hook networkmanager-hook DHCP4_NTP_SERVERS=127.0.1.2 sh -s eth1 up &&
	hook client-hook reason=EXPIRE sh -s && wait_until 10 lacks 5 '127.0.1.[178]' &&
	wait_until 10 follows 5 127.0.1.2 && wait_until 10 follows 5 127.0.1.3 && shows 5 sources fd00::1
ok "servers come and go with their leases, and wrong words are ignored" $?
rm -r "$W/dhcp"
wait_until 10 shows 5 sources 'names no server' && wait_until 10 is_unsynced 5
ok "without the last lease the host is not SYNCED" $?

polls() { # seconds
	echo "NTP=192.0.2.1,poll=$1" >"$W/dhcp/own.servers"
	wait_until 20 shows 5 tracking "poll +every $1\\b"
}
mkdir "$W/dhcp"
polls 7 && polls 100 && polls 9
ok "poll= sets the interval of a server at a public address, and may change" $?

wait_until 20 is_synced 3
ok "the third server satisfies min_peers" $?
wait_until 20 is_synced 4 && wait_until 5 has_two_spares
ok "max_peers limits the servers, and a spare replaces a silent one" $?
wait_until 20 is_synced 9
ok "by default, round trips of over a second give the time" $?
! grep -h 'sandbox refused' "$W"/n?/log
ok "the sandbox refused nothing" $?
