# The file systems that `make bench-fs` compares with, each set up from Debian's
# packages below $D, with three copies on this machine's disk and mounted at
# $D/mnt/NAME. To be sourced inside the namespaces that fs.sh makes.
# shellcheck shell=bash disable=SC2154 # D and ADDRESS are the caller's

try_until() { # seconds command...
	local end=$((SECONDS + $1))
	shift
	until "$@" >>"$D/setup.log" 2>&1; do
		[ $SECONDS -lt $end ] || {
			echo "fs.sh: gave up on: $*" >&2
			tail -n 5 "$D/setup.log" >&2
			return 1
		}
		sleep 0.2
	done
}

# Replica 3. GlusterFS keeps its state at fixed places: ours are mounted there.
start_gluster() {
	local place
	mkdir -p "$D"/gluster/{lib,log,run,brick1,brick2,brick3} \
		/var/lib/glusterd /var/log/glusterfs /run/gluster
	mount --bind "$D/gluster/lib" /var/lib/glusterd
	mount --bind "$D/gluster/log" /var/log/glusterfs
	mount --bind "$D/gluster/run" /run/gluster
	glusterd --pid-file "$D/gluster/pid"
	try_until 30 gluster --mode=script volume list
	place=$ADDRESS:$D/gluster/brick
	gluster --mode=script volume create bench replica 3 \
		"${place}1" "${place}2" "${place}3" force >>"$D/setup.log"
	gluster --mode=script volume start bench >>"$D/setup.log"
	glusterfs --volfile-server="$ADDRESS" --volfile-id=bench \
		"$D/mnt/gluster"
	try_until 30 mountpoint -q "$D/mnt/gluster"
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
		MATOML_LISTEN_HOST = $ADDRESS
		MATOCS_LISTEN_HOST = $ADDRESS
		MATOCL_LISTEN_HOST = $ADDRESS
	EOF
	mfsmaster -c "$m/master.cfg" start >>"$D/setup.log" 2>&1
	for i in 1 2 3; do
		mkdir -p "$m/chunks$i" "$m/server$i"
		echo "$m/chunks$i" >"$m/disks$i"
		cat >"$m/server$i.cfg" <<-EOF
			WORKING_USER = root
			WORKING_GROUP = root
			DATA_PATH = $m/server$i
			HDD_CONF_FILENAME = $m/disks$i
			MASTER_HOST = $ADDRESS
			CSSERV_LISTEN_HOST = $ADDRESS
			CSSERV_LISTEN_PORT = 942$((i + 2))
		EOF
		mfschunkserver -c "$m/server$i.cfg" start >>"$D/setup.log" 2>&1
	done
	try_until 30 mfsmount "$D/mnt/moosefs" -H "$ADDRESS"
	mfssetgoal 3 "$D/mnt/moosefs" >>"$D/setup.log"
	# Until the master knows all three, files get fewer copies.
	try_until 60 has_three_copies
}

has_three_copies() {
	local probe=$D/mnt/moosefs/probe
	rm -f "$probe"
	echo x >"$probe" && mfsfileinfo "$probe" | grep -q 'copy 3:'
}

# One FUSE layer on the local disk: the floor of anything that is a FUSE mount.
start_bindfs() {
	mkdir -p "$D/bindfs"
	bindfs "$D/bindfs" "$D/mnt/bindfs"
}
