#!/usr/bin/env bash
# `objects check` against Garage, which names a version for each upload but keeps none.
# GARAGE names its program; otherwise that comes from conda-forge.
# shellcheck source=tests/real/objects/lib.sh
. "$(dirname "$0")/lib.sh"

GARAGE=${GARAGE:-$B/garage/bin/garage}
[ -x "$GARAGE" ] || command -v micromamba >/dev/null || { skip Garage "set GARAGE, or install micromamba" && exit; }
[ -x "$GARAGE" ] || micromamba create -q -y -p "$B/garage" -c conda-forge 'garage>=2.2' || exit 1
ACCESS_KEY=GK0123456789abcdef01234567
SECRET_KEY=$(openssl rand -hex 32)

garage() { in_hub "$GARAGE" -c "$W/store/garage.toml" "$@"; }
# The next three replace those of the usual server.
prepare_server() {
	cat >"$W/store/garage.toml" <<-EOF
		metadata_dir = "$W/store/meta"
		data_dir = "$W/store/data"
		replication_factor = 1
		rpc_bind_addr = "127.0.0.1:3901"
		rpc_public_addr = "127.0.0.1:3901"
		rpc_secret = "$(openssl rand -hex 32)"
		[s3_api]
		s3_region = "us-east-1"
		api_bind_addr = "$STORE_IP:8333"
	EOF
}
run_server() { exec nsenter --net="$HUB" "$GARAGE" -c "$W/store/garage.toml" server; }
end_server() { :; }
make_bucket() {
	wait_until 20 garage status &&
		garage layout assign -z site -c 1G "$(garage node id -q | sed 's/@.*//')" && garage layout apply --version 1 &&
		garage key import --yes "$ACCESS_KEY" "$SECRET_KEY" && garage bucket create "$BUCKET" &&
		garage bucket allow --read --write --key "$ACCESS_KEY" "$BUCKET"
}

world 1
use_store 1
prepare_store
run_server >>"$W/store.log" 2>&1 &
store_pid=$!
make_bucket >>"$W/store.log" 2>&1 && s3_curl /probe -T "$W/store/probe" -D - | grep -i '^x-amz-version-id'
ok "Garage names a version for an upload" $?
start 1
wait_until 60 serving && objects 1 check | tee "$W/said" && grep -q '^ok  *delete' "$W/said" && ! grep FAILED "$W/said"
ok "the check passes" $?
[ -s "$W/said" ] && ! grep versioned "$W/said"
ok "it does not call the bucket versioned" $?
