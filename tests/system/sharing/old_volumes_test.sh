#!/usr/bin/env bash
# Release 0.10 has stored volumes and their records. They are used after the stopped cluster is upgraded.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. tests/system/lib/volumes.sh

EARLIER=6dcb9b6
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh
needs_fuse
build_earlier
flock "$earlier.lock" env -u B -u MAKEFLAGS make -C "$earlier" CFLAGS='-O0 -w' "build/$DRIVER" \
	>>"$earlier.log" 2>&1
ok "so does its driver" $?

extra_conf='supervisor { bpf = false }' # the earlier build has no probes
world 1
programs[1]=$earlier/build
start 1
B=$earlier/build mount_volumes || exit
old() { says "$1" "$earlier/build/$DRIVER" "${@:2}"; } # pattern argument...

old ready=1 create a && fill a && old ready=1 create before kind=snapshot from=a &&
	old ready=1 create c from=before from_kind=snapshot && old ready=1 create d
ok "an old driver makes volumes and a snapshot" $?
umount "$T" && rmdir "$T" && stop 1
programs[1]=$B
start 1
mount_volumes || exit
new ready=1 create slow kind=snapshot from=a && is_copy .snapshots/slow &&
	new ready=1 create b from=before from_kind=snapshot && is_copy b && new "$DONE" delete b &&
	new "$DONE" delete before kind=snapshot && was_one_entry
ok "the new driver copies and deletes them, with one entry for all files" $?
new "$DONE" find c && [ -z "$(getfattr -m - "$V/c/record")" ]
ok "an old record is read, and stays as it is" $?

rfs 1 quota set user=7 files=1 >/dev/null && is_cut kept &&
	new ready=0 find kept kind=snapshot && moment=$(grep -o 'created=.*' "$W/said") &&
	new '^kept slow end' list '' kind=snapshot
ok "an old volume is cut" $?
echo later >"$V/a/data/dir/file" && new "$DONE" delete a then=kill >/dev/null 2>&1
rfs 1 quota clear user=7 >/dev/null && new ^NOENT find a && beside_driver has_no_cut &&
	new "ready=1.*$moment" find kept kind=snapshot && is_copy .snapshots/kept
ok "the cut is copied after the volume is deleted" $?

new "$DONE" mount c at="$W/at" user=far && new '^NOTEMPTY.*mounted on far' delete c && is_copy c &&
	new "$DONE" unmount "$W/at" && new "$DONE" delete c
ok "an old volume is deleted only after its unmount" $?
new "$DONE" mount d at="$W/at" && beside_driver has_mount_record d &&
	new ^NOTEMPTY delete d && new "$DONE" unmount "$W/at"
ok "a driver records the mount of an old volume that it finds" $?
