# Ceph's gateway as the server of lib.sh, over one monitor and one OSD in a sparse file.
# kill_store ends only the gateway.
# shellcheck shell=bash

CEPH_CONF=$W/store/ceph.conf
export CEPH_CONF
ceph_pids=()

write_ceph_conf() {
	local tls="ssl_certificate=$W/store/tls.crt ssl_private_key=$W/store/tls.key"
	cat >"$CEPH_CONF" <<-EOF
		[global]
		fsid = $(</proc/sys/kernel/random/uuid)
		mon_host = v2:127.0.0.1:3300
		public_addr = 127.0.0.1
		auth_cluster_required = none
		auth_service_required = none
		auth_client_required = none
		ms_mon_client_mode = crc
		admin_socket =
		run_dir = $W/store
		crash_dir = $W/store
		log_file = $W/store/ceph.log
		mon_cluster_log_file = $W/store/ceph.log
		mon_data = $W/store/mon
		mon_data_avail_crit = 1
		paxos_propose_interval = 0.05
		osd_data = $W/store/osd
		osd_pool_default_size = 1
		osd_pool_default_pg_num = 1
		osd_crush_chooseleaf_type = 0
		bluestore_block_size = 40G
		rgw_data = $W/store
		rgw_frontends = beast endpoint=$STORE_IP:8333 ssl_endpoint=$STORE_IP:8443 $tls
		rgw_thread_pool_size = 32
	EOF
}

start_ceph() { # program args...
	nsenter --net="$HUB" "$@" -f &
	ceph_pids+=($!)
}

prepare_server() {
	local uuid
	uuid=$(</proc/sys/kernel/random/uuid)
	write_ceph_conf
	mkdir "$W/store/osd"
	in_hub ceph-mon -i noname-a --mkfs && start_ceph ceph-mon -i noname-a &&
		in_hub timeout 120 ceph osd new "$uuid" &&
		in_hub ceph-osd -i 0 --mkfs --osd-uuid "$uuid" && start_ceph ceph-osd -i 0 &&
		in_hub timeout 300 radosgw-admin user create --uid=test --display-name=test \
			--access-key="$ACCESS_KEY" --secret="$SECRET_KEY" >/dev/null
}

run_server() { exec nsenter --net="$HUB" radosgw -f; }

end_server() {
	[ ${#ceph_pids[@]} -gt 0 ] || return 0
	kill -KILL "${ceph_pids[@]}"
	wait "${ceph_pids[@]}" 2>/dev/null
}
