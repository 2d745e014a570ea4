#!/usr/bin/env bash
# A mount outlives its process: see outlive.py.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 1
start 1
wait_until 60 serving
ok "a leader is elected" $?
where=$(sockets_from 1)
storaged=$(child_pid 1 storaged)
before_end() { kill -CONT "$storaged" 2>/dev/null; }

# In the node's network namespace, "--upgrade" finds no mounts of other tests.
for part in restart upgrade crash timeout; do
	limit=30s
	[ $part != timeout ] || limit=3s
	mkdir "$W/$part" && mounts+=("$W/$part") &&
		in_node 1 "$MOUNT" -o timeout=$limit "$where" "$W/$part" &&
		mount_tree "$where" "$W/$part-other"
	ok "the tree is mounted twice" $?
	rm -rf "${W:?}/$part"/*
	in_node 1 timeout -k 5 400 python3 tests/system/mount/outlive.py "$part" "$W/$part" \
		"$W/$part-other" "$storaged" >"$W/out" 2>&1
	status=$?
	kill -CONT "$storaged" 2>/dev/null
	count_results "$W/out"
	ok "the checks of each $part came to their end" $status
	[ $part = crash ] || fusermount3 -u "$W/$part"
done

# --- in the foreground
M=$W/front
mkdir "$M" "$W/bound"
mounts+=("$W/bound" "$M")
"$MOUNT" -f "$where" "$M" 2>"$W/mount.log" &
pid=$!
wait_until 30 mountpoint -q "$M" && ls "$M" >/dev/null && mount --bind "$M" "$W/bound" &&
	wait_until 10 watcher_of "$pid"
successor=$(watcher_of "$pid")
{ kill -KILL "$pid" && wait "$pid"; } 2>/dev/null
echo again >"$W/bound/file" && [ "$(cat "$M/file")" = again ] &&
	grep -q 'had died, and was restarted' "$W/mount.log"
ok "a mount in the foreground and its bind mount go on after a crash" $?
beside_mount "$B/raftfs-mount" "$where" "$M" 2>"$W/said"
[ $? = 2 ] && grep -q 'goes on in the background.*fusermount3 -u' "$W/said"
ok "a second mount does not hide it" $?
umount -i "$W/bound" && kill -TERM "$successor" && wait_until 20 process_ended "$successor" &&
	! grep -q " $M " /proc/self/mountinfo
ok "SIGTERM makes the restarted process unmount" $?

"$B/raftfs-mount" --upgrade "$M" 2>"$W/said"
[ $? = 1 ] && grep -q 'not upgraded: not a mount of raftfs' "$W/said"
ok "an upgrade of no mount is refused" $?
