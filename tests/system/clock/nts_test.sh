#!/usr/bin/env bash
# NTP servers by name, pool and NTS, against chronyd and dnsmasq on host 2. Host 1
# is a node in its sandbox; standalone daemons on host 3 meet the failures
# meanwhile. All have a hosts file and a resolv.conf of the test's. No chronyd
# here touches a clock (-x).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

# Installing chrony would replace whatever keeps a real machine's clock.
if ! command -v chronyd >/dev/null && [ -d /run/systemd/system ]; then
	skip "$TEST" "needs chrony, and will not replace this machine's time"
	exit 0
fi
sh tests/runner/deps.sh chrony dnsmasq-base ca-certificates || exit 1
YEAR_NS=$((365 * 86400 * 1000000000))
declare -A pid=()
before_end() {
	kill "${pid[@]}"
	wait "${pid[@]}"
} 2>/dev/null

world 3 1
for last in 11 12 13 14 15; do
	in_node 2 ip addr add "10.77.7.$last/24" dev eth0
done

# -- names, certificates, servers ----------------------------------------------
mkdir -p "$W/etc/certs" "$W/tls"
echo 'nameserver 10.77.7.2' >"$W/etc/resolv.conf"
echo 'hosts: files dns' >"$W/etc/nsswitch.conf"
echo '10.77.7.2 ntp.test' >"$W/etc/hosts"
printf '10.77.7.%s\n' '2 nts.test' '2 other.test' {11..15}' pool.test' >"$W/zone"
cat >"$W/isolated" <<-EOF
	for file in hosts resolv.conf nsswitch.conf; do
		mount --bind "$W/etc/\$file" "/etc/\$file" || exit 1
	done
	mount --bind "$W/etc/certs" /etc/ssl/certs && exec "\$@"
EOF
ISOLATED=(unshare --mount sh "$W/isolated")

certificate() { # name options...
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
		-subj "/CN=$1" -keyout "$W/tls/$1.key" -out "$W/tls/$1.pem" "${@:2}" 2>/dev/null
}
certificate authority
certificate stranger -addext 'subjectAltName=DNS:nts.test'
certificate server -CA "$W/tls/authority.pem" -CAkey "$W/tls/authority.key" \
	-addext 'basicConstraints=CA:FALSE' \
	-addext 'subjectAltName=DNS:nts.test,DNS:pool.test,IP:10.77.7.12,IP:10.77.7.13'
cp "$W/tls/authority.pem" "$W/etc/certs/ca-certificates.crt"
chmod -R a+rX "$W/etc" "$W/tls"

launch() { # name host command...
	(exec "$ON" "$2" "${ISOLATED[@]}" "${@:3}") >>"$W/$1.log" 2>&1 &
	pid[$1]=$!
}
start_chronyd() { # name wall-offset certificate config-lines...
	printf '%s\n' "pidfile $W/$1.pid" 'cmdport 0' 'bindcmdaddress /' 'local stratum 3' \
		'allow all' 'ntsprocesses 0' "ntsservercert $W/tls/$3.pem" \
		"ntsserverkey $W/tls/$3.key" "${@:4}" >"$W/$1.conf"
	launch "$1" 2 env LD_PRELOAD="$B/skew.so" SKEW_WALL_NS="$2" \
		chronyd -x -d -u root -f "$W/$1.conf"
}
start_main() { start_chronyd main 0 server 'port 1123' 'ntsntpserver ntp.test'; }
listens() { in_node 2 ss -Hltun "sport = $1" | grep -q .; }

launch dnsmasq 2 dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts \
	--local=/#/ --addn-hosts="$W/zone"
start_main
start_chronyd second 0 server 'ntsport 4461'
start_chronyd future "$YEAR_NS" stranger 'port 1124' 'ntsport 4462'
launch mute 2 python3 -c 'import signal, socket
listener = socket.create_server(("", 4463))
signal.pause()'
launch web 2 openssl s_server -quiet -www -accept 4464 -cert "$W/tls/server.pem" \
	-key "$W/tls/server.key"
for port in 2001 2002; do
	launch "liar$port" 2 python3 tests/system/clock/ntp.py serve 10.77.7.2 $port 10
done
for last in 11 12 13 14 15; do # two are wrong, so one of them gets a seat
	launch "member$last" 2 python3 tests/system/clock/ntp.py serve "10.77.7.$last" 2003 \
		$((last < 13 ? last : 0))
done
wait_until 20 for_each listens 53 446{0..4} 2001 2002 2003
ok "the servers listen" $?

# -- standalone daemons, judged at the end -------------------------------------
time_port=7200
alone() { # name wall-offset servers [option]
	time_port=$((time_port + 1))
	mkdir -p "$W/$1"
	extra_conf="time_sync { reference = ntp servers = \"$3\" ${4:-} }"
	node_conf 1 | sed "s|$W/n1/data|$W/$1|; s|$W/n1/run|$W/$1|; s|\"10.77.7.1\"|\"10.77.7.3\"|
		s|7103|$time_port|" >"$W/$1.conf"
	launch "$1" 3 env LD_PRELOAD="$B/skew.so" SKEW_WALL_NS="$2" \
		"$B/raftfs-timesyncd" --foreground --config "$W/$1.conf"
}
logs() { wait_until 30 grep -qE -- "$2" "$W/$1.log"; } # name pattern
never_synced() { ! grep -qE 'clock (SYNCED|HOLDOVER)' "$W/$1.log"; }

in_node 3 nft add rule inet cut loss ip saddr 10.77.7.12 udp sport 123 drop
alone lossy 0 nts://10.77.7.12:4461 "nts_ca = \"$W/tls/authority.pem\""
alone stalled 0 'nts://nts.test:4463 nts://nts.test nts://10.77.7.13:4461'
alone refused 0 'nts://other.test nts://nts.test:4464 nts://nts.test:4465 nts://10.77.7.14'
alone untrusted 0 nts://nts.test "nts_ca = \"$W/tls/stranger.pem\""
alone no_ca 0 nts://nts.test "nts_ca = \"$W/tls/missing.pem\""
alone ahead "$YEAR_NS" nts://nts.test
alone reloaded "$YEAR_NS" 10.77.7.2 'nts_ca = /etc/ssl/certs/ca-certificates.crt'
alone behind $((-10 * YEAR_NS)) nts://nts.test
alone bootstrap $((-10 * YEAR_NS)) nts://nts.test 'nts_bootstrap = true'
alone outdated 0 nts://nts.test:4462 "nts_bootstrap = true nts_ca = \"$W/tls/stranger.pem\""
alone mixed 0 pool://pool.test:2003
alone twice 0 'nts://nts.test nts://10.77.7.13'

# -- a node: names, pools and reloads ------------------------------------------
configure() { # servers
	extra_conf="supervisor { user = nobody bpf = false }
		time_sync { reference = ntp servers = \"$1\" }"
	node_conf 1 >"$W/n1/raftfs.conf"
}
reload() {
	configure "$@"
	kill -HUP "${supervisor_pid[1]}"
}
clock() { timeout 10 "$B/raftfs" -c "$W/n1/raftfs.conf" clock "$@"; }
holds() { # a Python condition on the clock c, its sources s, and those that vote
	clock --json | python3 -c "import json, sys
c = json.load(sys.stdin)['nodes'][0]['clock']
s = c['peers']
votes = sorted(p['server_address'] for p in s if p['truechimer'])
synced = c['quality'] == 'SYNCED'
sys.exit(not ($1))"
}
shows() { clock sources | grep -qE -- "$1"; }

chown -R nobody "$W/n1"/{data,run,node.key}
prefix[1]=${ISOLATED[*]}
configure 10.77.7.2
start 1
wait_until 30 holds 'synced and votes == ["10.77.7.2:123"]'
ok "a numeric server is followed" $?
daemon=$(child_pid 1 timesyncd)
reload nts://nts.test
wait_until 10 grep -q 'the first with NTS): cannot change without a restart' "$W/n1/log"
ok "a reload does not widen the sandbox for NTS" $?

reload '10.77.7.2 late.test'
wait_until 20 shows 'late.test .* its name is not resolved: no such name' &&
	wait_until 20 holds 'synced and votes == ["10.77.7.2:123"]'
ok "an unresolved name has no vote: the other server decides" $?
echo '10.77.7.11 late.test' >>"$W/zone" && kill -HUP "${pid[dnsmasq]}"
wait_until 30 holds 'synced and votes == ["10.77.7.11:123", "10.77.7.2:123"]'
ok "the name is resolved again, without a reload" $?

reload '10.77.7.2 ntp.test'
wait_until 20 shows 'ntp.test .* the same server as another source' &&
	wait_until 20 holds 'synced and votes == ["10.77.7.2:123"]'
ok "a name of the hosts file for the same server gives no second vote" $?

reload 'pool://pool.test late.test'
wait_until 30 holds 'synced and len(set(votes)) == 4 and "10.77.7.11:123" in votes'
ok "a pool fills the other seats with distinct servers" $?
dead=$(clock sources | sed -n 's/.*pool.test .* at 10.77.7.\([0-9]*\):123.*/\1/p' | tail -n 1)
cut 1 "$dead" oneway
wait_until 30 holds "synced and len(set(votes)) == 4 and '10.77.7.$dead:123' not in votes"
ok "a dead member is replaced" $?
clock sources
[ "$(child_pid 1 timesyncd)" = "$daemon" ] &&
	! grep -E 'clock (UNSYNCED|DISRUPTED), was (SYNCED|HOLDOVER)' "$W/n1/log"
ok "the daemon and its bound have lasted through all reloads" $?

logs mixed 'replacing 10.77.7.1[12]: no majority' && logs mixed 'clock SYNCED'
ok "a member of a pool with a wrong clock is replaced" $?

# -- the node with NTS ---------------------------------------------------------
stop 1
in_node 1 nft flush set inet cut in
configure '10.77.7.2:2001 10.77.7.2:2002 nts://nts.test'
start 1
wait_until 30 holds 'synced and votes == ["10.77.7.2:1123"] and s[0]["nts_cookies"] >= 7'
ok "NTS works at the host and port that the server names" $?
shows '^\+ n1 +nts.test .* NTS at 10.77.7.2:1123$' &&
	[ "$(clock sources | grep -c 'not used: it has no NTS')" = 2 ]
ok "two plain liars do not outvote it, and the sources say so" $?
clock sources

finish "${pid[main]}"
start_main
wait_until 30 grep -q 'nts.test: rejects its cookies' "$W/n1/log" &&
	wait_until 30 grep -q 'nts.test: new NTS keys' "$W/n1/log" &&
	wait_until 30 holds 'synced and s[0]["reach"] & 1'
ok "a server with other keys sends a NAK, and gets a new key establishment" $?

reload 'nts-pool://pool.test:4461 nts://nts.test:4462'
wait_until 30 holds 'synced and len(set(votes)) == 3' &&
	wait_until 10 shows 'nts.test .* no NTS keys: the certificate is not trusted'
ok "a pool has NTS too; the sources give the reason of a failure" $?

# -- the standalone daemons ----------------------------------------------------
logs stalled 'clock SYNCED' && logs stalled '4463: the TLS handshake timed out'
ok "a stalled handshake holds nothing up" $?
logs refused 'not issued to other.test' && logs refused 'not issued to 10.77.7.14' &&
	logs refused '4464: the server speaks TLS, but not ntske/1' &&
	logs refused '4465: cannot connect: Connection refused' && never_synced refused
ok "wrong names, protocols and ports are named, and plain NTP is not tried" $?
logs untrusted 'the certificate is not trusted' && never_synced untrusted
ok "nts_ca replaces the system's authorities" $?
logs no_ca 'cannot read time_sync.nts_ca: No such file' && never_synced no_ca
ok "also where it cannot be read" $?
logs ahead "has expired by this host's clock" && never_synced ahead &&
	logs behind "not yet valid by this host's clock" && never_synced behind
ok "a wrong wall clock is named" $?
logs bootstrap 'clock SYNCED'
ok "nts_bootstrap gets the time all the same" $?
logs outdated 'its certificate is not valid at its own time' && never_synced outdated
ok "but not from a server beyond the dates of its certificate" $?
logs twice 'one server has one vote' && logs twice 'clock SYNCED'
ok "one NTS server under two names gives time, with one vote" $?
logs reloaded 'clock SYNCED' && sed -i 's|"10.77.7.2"|"nts://nts.test"|' "$W/reloaded.conf" &&
	kill -HUP "${pid[reloaded]}" && logs reloaded 'asking 10.77.7.2 port 1123 with NTS'
ok "with a bound, cluster time judges the certificate; a standalone daemon reloads" $?
logs lossy 'new NTS keys' && never_synced lossy &&
	in_node 3 nft flush chain inet cut loss && logs lossy 'clock SYNCED'
ok "after the loss of all cookies there are new ones" $?

[ "$failed" = 0 ] || tail -n 12 "$W"/*.log
