#!/usr/bin/env bash
# raftfs-objectd with bad files, without a store, and with injected faults.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"

if ! unshare --net true 2>/dev/null; then
	skip "objectd_faults" "needs root for a network namespace"
	exit 0
fi
cd "$W" || exit 2
alone() { unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@" >err 2>&1; }
cat >conf <<-EOF
	self = n1 data_dir = "$W/data" run_dir = "$W" key_file = "$W/node.key"
	cluster { id = objects }
	supervisor { user = "" }
	node n1 { id = 1 address = "127.0.0.1" $(raftfs keygen node.key | grep 'key *=')
		raft_port = 7101 storage_port = 7102 time_port = 7103 }
	objects { endpoint = "http://localhost:9000/" bucket = bucket prefix = "/pre/fix"
		region = "eu-north-1"
		credentials = "$W/credentials" }
EOF

! alone raftfs-supervisor -t -c conf && grep -q 'objects.credentials: .*No such file' err
ok "raftfs-supervisor -t misses the credentials" $?

printf 'aws_%s\n' 'access_key_id = id' 'secret_access_key = the-secret' \
	'session_token = the-secret-token' >credentials
chmod 644 credentials
! alone raftfs-supervisor -t -c conf && grep -q 'chmod 600' err
ok "and refuses them while others may read them" $?

chmod 600 credentials
alone raftfs-supervisor -t -c conf
ok "and accepts them otherwise" $?

! alone raftfs-objectd --check --config conf && grep -q '^FAILED  put: .*objects.endpoint' err
ok "--check names a store that is away" $?
! alone raftfs-objectd --check --json --config conf &&
	jq -se 'any(.step == "put" and (.fault | test("objects.endpoint")))' err >/dev/null
ok "also as JSON" $?

http_proxy=http://127.0.0.1:1 alone python3 -B "$TOP/tests/system/objects/objectd_faults.py" conf
ok "faults of the store are retried or reported" $?

! grep -E 'the-secret|sandbox refused' err
ok "the log has no secret, and the sandbox has refused nothing" $?

# The trust store of Red Hat's relatives, with none of the paths of Debian's libcurl.
TRUSTED=/etc/pki/ca-trust/extracted/pem/store.pem
mkdir -p ".${TRUSTED%/*}" ssl/certs
openssl req -x509 -newkey ed25519 -nodes -subj /CN=store -addext subjectAltName=IP:127.0.0.1 \
	-keyout store.key -out ".$TRUSTED" 2>err
sed -i 's|http://localhost|https://127.0.0.1|' conf
by_tls() {
	# shellcheck disable=SC2016 # for the inner shell
	alone unshare --mount sh -c 'mount --bind ssl "$0" && mount --bind etc /etc && exec "$@"' \
		"$(openssl version -d | cut -d '"' -f 2)" \
		python3 -B "$TOP/tests/system/objects/objectd_faults.py" conf $TRUSTED store.key
}
! by_tls && grep -q 'check objects.ca' err
ok "a store is refused unless the host's OpenSSL trusts it" $?
ln -s $TRUSTED ssl/cert.pem && by_tls
ok "OpenSSL's bundle of authorities counts" $?
mv ssl/cert.pem "ssl/certs/$(openssl x509 -noout -hash -in ".$TRUSTED").0" && by_tls
ok "so does its directory, on a host without the bundle" $?
