#!/usr/bin/env bash
# Snapshots of volumes keep their moment, and mounted volumes are not deleted.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. tests/system/lib/volumes.sh

needs_fuse
world 1
start 1
mount_volumes || exit

new ready=1 create a && fill a && new ready=1 create slow kind=snapshot from=a && is_copy .snapshots/slow &&
	new ready=1 create c from=slow from_kind=snapshot && is_copy c && was_one_entry
ok "a snapshot is copied and restored, with one entry for all files" $?

# --- cuts

rfs 1 quota set user=7 files=1 >/dev/null && for_each is_cut kept lost undone &&
	new ready=0 find kept kind=snapshot && moment=$(grep -o 'created=.*' "$W/said") &&
	new '^kept lost slow undone' list '' kind=snapshot && new ^BUSY create d from=kept from_kind=snapshot
ok "a snapshot exists from its cut on, also if there is no room for its copy" $?
rfs 1 snapshot remove "$(cuts | grep lost)" && new '^CORRUPT.*moment is lost' create lost kind=snapshot from=a &&
	new "$DONE" delete lost kind=snapshot && new "$DONE" delete undone kind=snapshot
ok "a moment that was removed by hand is reported, and not replaced" $?
echo later >"$V/a/data/dir/file" && new "$DONE" delete a then=kill >/dev/null 2>&1
rfs 1 quota clear user=7 >/dev/null && new ^NOENT find a && beside_driver has_no_cut &&
	new "ready=1.*$moment" find kept kind=snapshot && is_copy .snapshots/kept &&
	new '^kept slow end' list '' kind=snapshot
ok "another driver finishes the copy unasked, after the source was changed and deleted" $?
are_ready() { has_no_cut && [ "$(find "$V"/.snapshots/many* -name link | wc -l)" = 12 ]; }
new "$DONE" create many kind=snapshot from=c wait_s=0 count=12 && beside_driver are_ready
ok "copies wait for their turn" $?

# --- mounts

new "$DONE" mount c at="$W/at" user=far && new '^NOTEMPTY.*mounted on far' delete c && is_copy c &&
	new "$DONE" unmount "$W/at" && new "$DONE" delete c
ok "a mounted volume is not deleted, also if its driver has ended" $?
new ready=1 create d && new "$DONE" mount d at="$W/dead" && beside_driver has_mount_record d &&
	new ^NOTEMPTY delete d
ok "a driver records the mounts that it finds" $?
server=$(pgrep -f "fsname=test:.* $W/dead\$") && watcher=$(pgrep -P "$server") &&
	kill -STOP "$server" "$watcher" && kill -KILL "$watcher" "$server" && wait_until 60 new "$DONE" delete d
ok "a dead host does not keep its volume" $?
