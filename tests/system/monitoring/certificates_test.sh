#!/usr/bin/env bash
# raftfs-supervisor -t and the log of a running server find bad gRPC certificates.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"

if [ ! -x "$B/raftfs-grpc" ] || ! unshare --net true 2>/dev/null; then
	skip "certificates" "needs raftfs-grpc, and root for a network namespace"
	exit 0
fi
cd "$W" && chmod 755 . || exit 2
key_line=$(raftfs keygen node.key | grep 'key *=')
printf '%s\n' '[own]' 'database = index' 'new_certs_dir = .' 'default_md = sha256' \
	'serial = serial' 'policy = names' '[names]' 'commonName = supplied' >ca.conf
touch index

day() { date -u -d "$1 days" +%Y%m%d%H%M%SZ; }
issue() { # name first-day last-day
	openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-keyout "$1.key" -out request -subj "/CN=$1" &&
		openssl ca -config ca.conf -name own -batch -selfsign -rand_serial \
			-keyfile "$1.key" -in request -out "$1.pem" \
			-startdate "$(day "$2")" -enddate "$(day "$3")"
} >err 2>&1
configure() { # certificate key [client_ca [user]]
	cat >conf <<-EOF
		self = n1 data_dir = "$W/data" run_dir = "$W" key_file = "$W/node.key"
		cluster { id = certificates }
		supervisor { user = "${4:-}" }
		node n1 { id = 1 address = "127.0.0.1" $key_line
			raft_port = 7101 storage_port = 7102 time_port = 7103 }
		grpc { port = 7447 ${1:+certificate = $W/$1.pem key = $W/$2.key}
			${3:+client_ca = $W/$3.pem} }
	EOF
}
alone=(unshare --net sh -c 'ip link set lo up && exec "$@"' sh)
check() { "${alone[@]}" raftfs-supervisor "$1" -c conf >err 2>&1; } # flag
expect() { # what status text, arguments of configure
	configure "${@:4}"
	check -t
	[ $? = "$2" ] && grep -q "$3" err
	ok "$1" $?
}
logged() { # pattern
	local end=$((SECONDS + 120))
	until grep -q "$1" err; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.05
	done
}

issue good -1 31 && issue soon -1 29 && issue old -9 -1 && issue early 1 99 &&
	openssl pkey -in good.key -aes128 -passout pass:secret -out locked.key
ok "certificates with chosen dates" $?
cat good.pem old.pem >both.pem
echo nonsense >text.pem

configure good good good && check -t && [ "$(cat err)" = "conf: ok" ]
ok "31 days left: no warning" $?
configure "" "" && check -t && [ ! -e data ] && [ ! -e grpc.pem ]
ok "the check makes no certificate of the node's own" $?
expect "29 days left: a warning" 0 'warn: .*soon.pem.*expires soon' soon soon
expect "expired" 1 'old.pem: "/CN=old" expired on 2' old old
check -T && grep -q expired err
ok "-T prints that, and lets the node start" $?
expect "not valid yet" 1 'early.pem.*not valid before' early early
expect "expired in the chain" 1 'both.pem: "/CN=old" expired' both good
expect "another key" 1 'soon.key: not the key of .*good.pem' good soon
expect "a key with a passphrase" 1 'locked.key: .*passphrase' good locked
expect "a missing file" 1 'none.pem: No such file' none good
expect "no PEM file" 1 'grpc.certificate: .*text.pem' text good
expect "only root can read it" 1 'good.*Permission denied' good good "" nobody
expect "an authority that is no PEM file" 1 'client_ca: .*text.pem' "" "" text
expect "no valid authority" 1 'all clients are refused' "" "" old
expect "one of two authorities has expired" 0 'warn: .*client_ca.*expired' "" "" both

configure soon soon
: >err
"${alone[@]}" raftfs-grpc --config conf 2>>err &
server=$!
logged 'serving gRPC' && logged 'expires soon'
ok "a server warns at its start" $?
configure old old
kill -HUP $server
logged 'expired on'
ok "and at a reload" $?
kill $server
wait $server
