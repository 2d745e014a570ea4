# The file systems that `make bench-fs` and `make bench-lan` compare with, each set up
# from Debian's packages below $D, with three copies on this machine's disk.
#
#	start_NAME                  its servers, on the hosts 1 to 3
#	mount_NAME HOST DIRECTORY
#
# The caller has namespaces of its own, and defines `on HOST COMMAND...`, `address_of
# HOST`, and `as_server HOST COMMAND...` for the programs that use the disk.
# shellcheck shell=bash disable=SC2154 # D is the caller's

packages_of() { # peer...
	[[ $* != *gluster* ]] || echo glusterfs-{server,client}
	[[ $* != *moosefs* ]] || echo moosefs-{master,chunkserver,client}
	[[ $* != *cephfs* ]] || echo ceph-{mon,osd,mds,fuse}
	[[ $* != *bindfs* ]] || echo bindfs
}

try_until() { # seconds command...
	local end=$((SECONDS + $1))
	shift
	until "$@" >>"$D/setup.log" 2>&1; do
		[ $SECONDS -lt $end ] || {
			echo "$0: gave up on: $*" >&2
			tail -n 5 "$D/setup.log" >&2
			return 1
		}
		sleep 0.2
	done
}

# Replica 3, on one host. GlusterFS keeps its state at fixed places: ours are mounted there.
start_gluster() {
	local place
	mkdir -p "$D"/gluster/{lib,log,run,brick1,brick2,brick3} \
		/var/lib/glusterd /var/log/glusterfs /run/gluster
	mount --bind "$D/gluster/lib" /var/lib/glusterd
	mount --bind "$D/gluster/log" /var/log/glusterfs
	mount --bind "$D/gluster/run" /run/gluster
	glusterd --pid-file "$D/gluster/pid"
	try_until 30 gluster --mode=script volume list
	place=$(address_of 1):$D/gluster/brick
	gluster --mode=script volume create bench replica 3 \
		"${place}1" "${place}2" "${place}3" force >>"$D/setup.log"
	gluster --mode=script volume start bench >>"$D/setup.log"
}

mount_gluster() {
	on "$1" glusterfs --volfile-server="$(address_of 1)" --volfile-id=bench "$2"
	try_until 30 mountpoint -q "$2"
}

# Goal 3: a master, and three chunk servers. It does not sync to disk.
start_moosefs() {
	local i m=$D/moosefs
	mkdir -p "$m/master"
	cp /var/lib/mfs/metadata.mfs.empty "$m/master/metadata.mfs"
	echo '* / rw,alldirs,admin,maproot=0:0' >"$m/exports"
	cat >"$m/master.cfg" <<-EOF
		WORKING_USER = root
		WORKING_GROUP = root
		DATA_PATH = $m/master
		EXPORTS_FILENAME = $m/exports
		MATOML_LISTEN_HOST = $(address_of 1)
		MATOCS_LISTEN_HOST = $(address_of 1)
		MATOCL_LISTEN_HOST = $(address_of 1)
	EOF
	as_server 1 mfsmaster -c "$m/master.cfg" start >>"$D/setup.log" 2>&1
	for i in 1 2 3; do
		mkdir -p "$m/chunks$i" "$m/server$i"
		echo "$m/chunks$i" >"$m/disks$i"
		cat >"$m/server$i.cfg" <<-EOF
			WORKING_USER = root
			WORKING_GROUP = root
			DATA_PATH = $m/server$i
			HDD_CONF_FILENAME = $m/disks$i
			MASTER_HOST = $(address_of 1)
			CSSERV_LISTEN_HOST = $(address_of $i)
			CSSERV_LISTEN_PORT = 942$((i + 2))
		EOF
		as_server $i mfschunkserver -c "$m/server$i.cfg" start >>"$D/setup.log" 2>&1
	done
}

mount_moosefs() {
	try_until 30 on "$1" mfsmount "$2" -H "$(address_of 1)"
	on "$1" mfssetgoal 3 "$2" >>"$D/setup.log"
	on "$1" mfssettrashtime 0 "$2" >>"$D/setup.log"
	# Until the master knows all three, files get fewer copies.
	try_until 60 has_three_copies "$1" "$2/probe"
}

has_three_copies() { # host file
	rm -f "$2"
	echo x >"$2" && on "$1" mfsfileinfo "$2" | grep -q 'copy 3:'
}

# A monitor, a metadata server, and three OSDs with BlueStore's settings for SSDs. They
# neither authenticate nor encrypt.
start_cephfs() {
	local host c=$D/cephfs
	mkdir -p "$c"/{mon.a,mds.a,osd.{0,1,2}}
	export CEPH_CONF=$c/conf
	cat >"$CEPH_CONF" <<-EOF
		[global]
		fsid = $(</proc/sys/kernel/random/uuid)
		mon_host = $(address_of 1)
		$(printf 'auth_%s_required = none\n' client cluster service)
		$(printf "%s = $c\n" run_dir crash_dir)
		$(printf "%s_data = $c/\$name\n" mon mds osd)
		log_file = $c/\$name.log
		mon_cluster_log_to_file = false
		osd_crush_chooseleaf_type = 0
		osd_memory_target = 2G
		bluestore_block_size = 8G
		bluestore_debug_enforce_settings = ssd
	EOF
	{
		on 1 ceph-mon --id a --mkfs
		as_server 1 ceph-mon --id a --public-addr "$(address_of 1)"
		for host in 1 2 3; do
			on 1 ceph osd create
			on $host ceph-osd --id $((host - 1)) --mkfs
			as_server $host ceph-osd --id $((host - 1)) --public-addr "$(address_of $host)"
		done
		on 1 ceph osd pool create names 8
		on 1 ceph osd pool create contents 32
		on 1 ceph fs new bench names contents
		on 1 ceph-mds --id a
	} </dev/null >>"$D/setup.log" 2>&1
	try_until 120 on 1 sh -c 'ceph mds stat | grep up:active'
}

mount_cephfs() { on "$1" ceph-fuse "$2" </dev/null >>"$D/setup.log" 2>&1; }

# One FUSE layer on the local disk: the floor of anything that is a FUSE mount.
start_bindfs() { mkdir -p "$D/bindfs"; }
mount_bindfs() { bindfs "$D/bindfs" "$2"; }
