#!/usr/bin/env bash
# Link-local NTP, both ways, against chronyd. Host 1 has the clocks. Hosts 2 and 3 are on two
# of its links, both at fe80::1, and the clock of host 3 is a minute ahead.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/single.sh
. tests/system/clock/single.sh

# Installing chrony would replace whatever keeps a real machine's clock.
if ! command -v chronyd >/dev/null && [ -d /run/systemd/system ]; then
	skip "$TEST" "needs chrony, and will not replace this machine's time"
	exit 0
fi
sh tests/runner/deps.sh chrony openssl || exit 1

plug() { # name on host 1, other host
	ip -n "$NS-n1" link add "$1" type veth peer name "$1" netns "$NS-n$2"
	ip -n "$NS-n1" address add fe80::5/64 dev "$1" nodad
	ip -n "$NS-n1" address add fe80::6/64 dev "$1" nodad
	ip -n "$NS-n$2" address add fe80::1/64 dev "$1" nodad
	ip -n "$NS-n1" link set "$1" up
	ip -n "$NS-n$2" link set "$1" up
}
index_of() { in_node 1 python3 -c "import socket; print(socket.if_nametoindex('$1'))"; }
is_polled_rarely() { shows "$1" tracking 'poll +every [0-9]{2,}[0-9.]* s'; } # N
start_chronyd() { # host, seconds ahead, name, config lines...
	"$ON" "$1" env LD_PRELOAD="$B/skew.so" SKEW_WALL_NS="${2}000000000" chronyd -x -d -u root \
		"pidfile $W/$3.pid" 'cmdport 0' 'bindcmdaddress /' 'local stratum 3' 'allow all' \
		"${@:4}" >"$W/$3.log" 2>&1 &
}
is_ahead() { # N seconds
	"$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" metrics 2>&1 | awk -v want="$2" '
		/^raftfs_clock_host_offset_seconds/ { good = (want + $NF) ^ 2 < 1 } END { exit !good }' &&
		is_synced "$1"
}
# chronyd -Q only measures. It drops an answer from another address.
answers() { # host, server, link
	in_node "$1" chronyd -Q -u root -t 10 "pidfile $W/query.pid" "bindacqdevice $3" \
		"server $2 port 1123 iburst maxsamples 1" 2>&1 | grep -q 'System clock wrong by'
}

world 3
plug near 2
plug far 3
ip -n "$NS-n1" address add 169.254.7.5/16 dev near
ip -n "$NS-n2" address add 169.254.7.1/16 dev near
ip -n "$NS-n1" address add 169.254.8.5/16 dev far
ip -n "$NS-n3" address add 169.254.8.1/16 dev far
ip -n "$NS-n1" address add 192.0.2.1/24 dev near
ip -n "$NS-n2" address add 192.0.2.2/24 dev near
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=router \
	-addext subjectAltName=IP:fe80::1 -keyout "$W/tls.key" -out "$W/tls.pem" 2>/dev/null
start_chronyd 2 0 near 'ntsprocesses 0' "ntsservercert $W/tls.pem" "ntsserverkey $W/tls.key"
start_chronyd 3 60 far
start_chronyd 3 60 port 'port 2123'

mkdir -p "$W/dhcp" "$W/networkd" "$W/netif/links"
sed 's|@PREFIX@/libexec/raftfs|contrib/dhcp|' contrib/dhcp/client-hook |
	env RAFTFS_DHCP_DIR="$W/dhcp" interface=far reason=BOUND6 new_dhcp6_sntp_servers=FE80::1 sh -s
echo NTP=fe80::11 >"$W/netif/links/$(index_of near)"
echo NTP=fe80::1 | tee "$W/netif/state" >"$W/netif/links/$(index_of far)"
ln -s "$W/netif/state" "$W/networkd/networkd.servers"

start_single 11 'servers = "fe80::1%near" serve_ntp = 1123'
start_single 12 'servers = "[fe80::1%far]:2123"'
start_single 13 'servers = "169.254.7.1"'
start_single 14 "servers_dir = \"$W/dhcp\""
start_single 15 "servers_dir = \"$W/networkd\""
start_single 16 'servers = "fe80::1%late"'
start_single 17 'servers = "fe80::77"'
start_single 19 'servers = "192.0.2.2"'
start_single 18 "servers = \"nts://fe80::1%near\" nts_ca = \"$W/tls.pem\""

wait_until 15 is_ahead 11 0 && wait_until 15 is_ahead 12 60
ok "the zone chooses the link, with and without a port" $?
wait_until 15 is_ahead 13 0
ok "a server at 169.254.0.0/16 is followed" $?
wait_until 30 is_polled_rarely 19 && ! is_polled_rarely 11 && ! is_polled_rarely 13
ok "both kinds are polled more often than a public server" $?
wait_until 15 is_ahead 14 60 && wait_until 15 is_ahead 15 60
ok "a server from DHCP is asked on the link of its lease" $?
wait_until 15 is_ahead 18 0
ok "NTS works, with a certificate for the address" $?
wait_until 10 shows 17 sources 'needs its interface' && grep -q 'needs its interface' "$W/n17/log"
ok "a missing zone is named" $?
wait_until 10 shows 16 sources 'names no interface' && grep -q 'names no interface' "$W/n16/log"
ok "an unknown zone is named" $?

plug late 2
wait_until 30 is_ahead 16 0
ok "an interface may appear late" $?
ip -n "$NS-n1" link delete late
wait_until 30 shows 16 sources 'names no interface' && plug late 2 &&
	wait_until 30 eval '! shows 16 sources "names no interface" && follows 16 fe80::1'
ok "and may return with another index" $?

answers 2 fe80::5 near && answers 3 fe80::5 far && answers 3 fe80::6 far
ok "NTP clients at fe80::/10 are answered from the address that they asked" $?
answers 2 169.254.7.5 near && answers 3 169.254.8.5 far
ok "clients at 169.254.0.0/16 are answered on their own link" $?
for n in $(seq 101 140); do ip -n "$NS-n2" address add "fe80::$n/64" dev near nodad; done
in_node 2 python3 - <<'PY'
import socket

link = socket.if_nametoindex("near")
for n in range(101, 141):
    with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as client:
        client.settimeout(5)
        client.bind((f"fe80::{n}", 0, 0, link))
        client.sendto(b"\x23" + bytes(46) + b"\x01", ("fe80::5", 1123, 0, link))
        client.recv(100)
PY
ok "each link-local client has a rate limit of its own" $?
! grep -h 'sandbox refused' "$W"/n*/log
ok "the sandbox refused nothing" $?
