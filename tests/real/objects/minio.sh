# MinIO as the server of lib.sh. It listens on one port only, so tls_relay.py adds the
# one with TLS. kill_store ends only MinIO.
# shellcheck shell=bash
# shellcheck disable=SC2154 # minio is set by server.sh

relay_pid=

prepare_server() {
	mkdir "$W/store/data"
	nsenter --net="$HUB" python3 -B tests/real/objects/tls_relay.py \
		"$STORE_IP" 8443 8333 "$W/store/tls.crt" "$W/store/tls.key" &
	relay_pid=$!
}

# No check for updates, no call home, no console. MINIO_CI_CD allows data on the root
# disk, and makes it reserve less memory.
run_server() {
	HOME=$W/store MINIO_ROOT_USER=$ACCESS_KEY MINIO_ROOT_PASSWORD=$SECRET_KEY \
		MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off MINIO_BROWSER=off MINIO_CI_CD=on \
		exec nsenter --net="$HUB" "$minio" server --quiet \
		--address "$STORE_IP:8333" "$W/store/data"
}

end_server() {
	[ -n "$relay_pid" ] || return 0
	kill -KILL "$relay_pid"
	wait "$relay_pid" 2>/dev/null
}
