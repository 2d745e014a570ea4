# The test driver of services/volume on one node, for scripts that have read lib.sh.
# shellcheck shell=bash disable=SC2034,SC2154 # variables for the scripts, and of lib.sh

DRIVER=tests/system/programs/volumes
T=$W/tree V=$W/tree/volumes

mount_volumes() {
	# No process has the id 0, so the mounts make no cgroup on this host.
	export RAFTFS_SOCKET=$W/n1/run/files.sock RAFTFS_CGROUP_OF=0 PATH=$B:$PATH
	mounts=("$T" "$W/at" "$W/dead")
	wait_until 60 serving 1 && mkdir "$T" && raftfs-mount "$RAFTFS_SOCKET" "$T"
}

says() { # pattern program argument...
	"${@:2}" >"$W/said" 2>>"$W/driver.log"
	echo "status $?" >>"$W/said"
	grep -q "$1" "$W/said" || { cat "$W/said" && false; }
}
new() { says "$1" "$B/$DRIVER" "${@:2}"; } # pattern argument...
DONE='^status 0'
picture() (cd "$1" && find . -printf '%p %y %m %n %T@ %s\n' | sort && cat dir/file) # directory
is_copy() { picture "$V/$1/data" | diff "$W/picture" -; }                           # id
cuts() { rfs 1 snapshot list | grep -o 'volume-cut-[^ ]*'; }
has_no_cut() { rfs 1 snapshot list >"$W/moments" && ! grep volume-c "$W/moments"; }
beside_driver() { # command...
	"$B/$DRIVER" list '' then=follow abandoned_s=3 >>"$W/driver.log" 2>&1 &
	local pid=$! status=0
	wait_until 60 "$@" || status=$?
	kill $pid
	wait $pid
	return $status
}

# Gives a volume 43 names, which is_copy expects from now on.
fill() { # id
	local data=$V/$1/data
	mkdir "$data/dir" && echo first >"$data/dir/file" && chown 7 "$data/dir" &&
		ln "$data"/{dir/file,link} && touch "$data"/{1..40} && picture "$data" >"$W/picture"
}
was_one_entry() { rfs 1 log --since -1h >"$W/log" && grep -q 'clone: 43 names' "$W/log"; }
is_cut() { new ready=0 create "$1" kind=snapshot from=a; } # name
has_mount_record() { getfattr -m - "$V/$1" | grep volume.mount; } # id
