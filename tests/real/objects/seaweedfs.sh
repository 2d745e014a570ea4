# SeaweedFS as the server of lib.sh. It holds uploads back for 15 s after each start.
# shellcheck shell=bash
# shellcheck disable=SC2154 # weed is set by server.sh

# It names sockets in /tmp after its ports, so each test has its own.
WEED_PORTS=$((10000 + $$ % 2500 * 8))

prepare_server() {
	cat >"$W/store/s3.json" <<-EOF
		{"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
		  "credentials": [{"accessKey": "$ACCESS_KEY", "secretKey": "$SECRET_KEY"}]},
		 {"name": "reader", "actions": ["Read", "List"],
		  "credentials": [{"accessKey": "read-only-key", "secretKey": "$SECRET_KEY"}]}]}
	EOF
	# A bucket starts with seven volumes otherwise.
	printf '[master.volume_growth]\ncopy_1 = 1\n' >"$W/store/master.toml"
}

run_server() {
	local p=$WEED_PORTS
	end_server
	cd "$W/store" && exec nsenter --net="$HUB" "$weed" server -dir=. \
		-ip=127.0.0.1 -master.telemetry=false -master.peers=none \
		-master.volumeSizeLimitMB="${VOLUME_MB:-64}" -volume.max=1000 \
		-master.port=$p -master.port.grpc=$((p + 1)) \
		-volume.port=$((p + 2)) -volume.port.grpc=$((p + 3)) \
		-filer.port=$((p + 4)) -filer.port.grpc=$((p + 5)) \
		-s3 -s3.config=s3.json -s3.ip.bind="$STORE_IP" -s3.port.iceberg=0 \
		-s3.port.https=8443 -s3.cert.file=tls.crt -s3.key.file=tls.key \
		-s3.port.grpc=$((p + 6)) -s3.localSocket="/tmp/seaweedfs-s3-$((p + 7)).sock"
}

end_server() {
	local port
	for port in $(seq "$WEED_PORTS" $((WEED_PORTS + 7))); do
		rm -f /tmp/seaweedfs-*-"$port".sock
	done
}
