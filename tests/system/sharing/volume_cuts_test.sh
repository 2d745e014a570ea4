#!/usr/bin/env bash
# Snapshots of volumes keep their moment, and mounted volumes are not deleted. The cluster
# and its first volumes are of release 0.10, whose drivers go on beside the new ones.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

EARLIER=6dcb9b6
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh
needs_fuse
build_earlier
DRIVER=tests/system/programs/volumes
flock "$earlier.lock" env -u B -u MAKEFLAGS make -C "$earlier" CFLAGS='-O0 -w' "build/$DRIVER" \
	>>"$earlier.log" 2>&1
ok "so does its driver" $?

extra_conf='supervisor { bpf = false }' # the earlier build has no probes
world 1
programs[1]=$earlier/build
start 1
wait_until 60 serving 1
export RAFTFS_SOCKET=$W/n1/run/files.sock RAFTFS_CGROUP_OF=0 PATH=$B:$PATH
T=$W/tree V=$W/tree/volumes
mounts=("$T" "$W/at" "$W/dead")
mkdir "$T" && raftfs-mount "$RAFTFS_SOCKET" "$T" || exit

says() { # pattern program argument...
	"${@:2}" >"$W/said" 2>>"$W/driver.log"
	echo "status $?" >>"$W/said"
	grep -q "$1" "$W/said" || { cat "$W/said" && false; }
}
new() { says "$1" "$B/$DRIVER" "${@:2}"; }             # pattern argument...
old() { says "$1" "$earlier/build/$DRIVER" "${@:2}"; } # pattern argument...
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

# --- release 0.10

old ready=1 create a && mkdir "$V/a/data/dir" && echo first >"$V/a/data/dir/file" && chown 7 "$V/a/data/dir" &&
	ln "$V"/a/data/{dir/file,link} && touch "$V"/a/data/{1..40} && picture "$V/a/data" >"$W/picture" &&
	old ready=1 create before kind=snapshot from=a && new ready=1 create slow kind=snapshot from=a &&
	is_copy .snapshots/slow
ok "a new driver copies through an old node" $?
stop 1
programs[1]=$B
start 1
wait_until 60 serving 1 && new ready=1 create b from=before from_kind=snapshot && is_copy b &&
	old ready=1 create c from=slow from_kind=snapshot && is_copy c && old "$DONE" delete b &&
	new "$DONE" delete before kind=snapshot && rfs 1 log --since -1h >"$W/log" && grep -q 'clone: 43 names' "$W/log"
ok "both drivers restore and delete each other's work, the new one with one entry for all files" $?
new "$DONE" find c && [ -z "$(getfattr -m - "$V/c/record")" ]
ok "an old record is read, and stays as it is" $?

# --- cuts

is_cut() { new ready=0 create "$1" kind=snapshot from=a; } # name
rfs 1 quota set user=7 files=1 >/dev/null && for_each is_cut kept lost undone &&
	new ready=0 find kept kind=snapshot && moment=$(grep -o 'created=.*' "$W/said") &&
	new '^kept lost slow undone' list '' kind=snapshot && new ^BUSY create d from=kept from_kind=snapshot
ok "a snapshot exists from its cut on, also if there is no room for its copy" $?
old ^VERSION create kept kind=snapshot from=a abandoned_s=1 then=rest && [ "$(cuts | wc -l)" = 3 ]
ok "an old driver leaves it alone" $?
rfs 1 snapshot remove "$(cuts | grep lost)" && new '^CORRUPT.*moment is lost' create lost kind=snapshot from=a &&
	new "$DONE" delete lost kind=snapshot && new "$DONE" delete undone kind=snapshot
ok "a moment that was removed by hand is reported, and not replaced" $?
echo later >"$V/a/data/dir/file" && new "$DONE" delete a then=kill >/dev/null 2>&1
rfs 1 quota clear user=7 >/dev/null && new ^NOENT find a && beside_driver has_no_cut &&
	old "ready=1.*$moment" find kept kind=snapshot && is_copy .snapshots/kept &&
	new '^kept slow end' list '' kind=snapshot
ok "another driver finishes the copy unasked, after the source was changed and deleted" $?
are_ready() { has_no_cut && [ "$(find "$V"/.snapshots/many* -name link | wc -l)" = 12 ]; }
new "$DONE" create many kind=snapshot from=c wait_s=0 count=12 && beside_driver are_ready
ok "copies wait for their turn" $?

# --- mounts

new "$DONE" mount c at="$W/at" user=far && new '^NOTEMPTY.*mounted on far' delete c && is_copy c &&
	new "$DONE" unmount "$W/at" && new "$DONE" delete c
ok "a mounted volume is not deleted, also if its driver has ended" $?
is_recorded() { getfattr -m - "$V/d" | grep volume.mount; }
old ready=1 create d && new "$DONE" mount d at="$W/dead" && beside_driver is_recorded && new ^NOTEMPTY delete d
ok "a driver records the mounts that it finds" $?
server=$(pgrep -f "fsname=test:.* $W/dead\$") && watcher=$(pgrep -P "$server") &&
	kill -STOP "$server" "$watcher" && kill -KILL "$watcher" "$server" && wait_until 60 new "$DONE" delete d
ok "a dead host does not keep its volume" $?
