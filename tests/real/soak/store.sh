#!/usr/bin/env bash
# store.sh DIR: run an S3 server on the loopback interface of the soak, until SIGTERM.
# DIR/objects.conf appears when the bucket takes data. It has the options that name the store.
cd "$(dirname "$0")/../../.." || exit 2
W=$1
HUB=/proc/$$/ns/net
STORE_IP=127.0.0.1
ENDPOINT=http://$STORE_IP:8333
BUCKET=raftfs-soak
ACCESS_KEY=soak-access-key
SECRET_KEY=soak-secret-key-0123456789

# shellcheck source=tests/real/objects/server.sh
. tests/real/objects/server.sh
# shellcheck source=tests/real/objects/seaweedfs.sh
. "tests/real/objects/$SERVER.sh"
# Seeds that run side by side share /tmp, and have the same pids.
WEED_PORTS=$((10000 + SRANDOM % 2500 * 8))

put() { # path curl-options...
	curl -sSf --noproxy '*' --max-time 5 --aws-sigv4 aws:amz:us-east-1:s3 --user "$ACCESS_KEY:$SECRET_KEY" \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X PUT "${@:2}" "$ENDPOINT/$BUCKET$1"
}

mkdir "$W/store" || exit 2
(umask 077 && printf 'aws_access_key_id = %s\naws_secret_access_key = %s\n' \
	"$ACCESS_KEY" "$SECRET_KEY" >"$W/store/credentials")
# Each server also listens for TLS.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=store \
	-keyout "$W/store/tls.key" -out "$W/store/tls.crt" && prepare_server || exit 2
run_server &
server=$!
trap 'kill -KILL $server; end_server' EXIT
until put /probe -T "$W/store/tls.crt"; do
	kill -0 $server || exit 1
	put ""
	sleep 1
done
printf '%s = "%s"\n' endpoint "$ENDPOINT" bucket "$BUCKET" prefix cluster credentials "$W/store/credentials" \
	>"$W/objects.new"
mv "$W/objects.new" "$W/objects.conf"
wait $server
