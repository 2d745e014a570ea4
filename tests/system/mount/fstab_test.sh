#!/usr/bin/env bash
# Mounting as /etc/fstab has it, and after the process of a mount has died.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

needs_fuse

# mount(8) finds the programs where "make install" may put them: there, in a mount
# namespace of its own, is the build.
by_fstab() { # source type options
	printf '%s %s %s %s 0 0\n' "$1" "$W/m" "$2" "$3" >"$W/fstab"
	# shellcheck disable=SC2016 # for the inner shell
	unshare -m --propagation private sh -e -c '
		mount --bind "$1" /usr/local/sbin
		mount -T "$2/fstab" "$2/m"
		mountpoint -q "$2/m"
		ls "$2/m" >/dev/null
		umount "$2/m"' - "$B" "$W" 2>"$W/errors"
}

world 1
start 1
wait_until 60 serving
conf=$W/n1/raftfs.conf
mkdir -p "$W/m"
mounts+=("$W/m")
while read -r type options; do
	by_fstab "$conf" "$type" "$options"
	status=$?
	ok "mount -t $type -o $options" $status
	[ $status -eq 0 ] || cat "$W/errors"
done <<-EOF
	fuse.raftfs defaults
	fuse.raftfs-mount defaults,_netdev,nofail
	fuse.raftfs-mount ro,noexec,relatime,sync,dirsync
EOF

"$MOUNT" -f "$conf" "$W/m" &
pid=$!
wait_until 30 mountpoint -q "$W/m"
kill_with_watcher "$pid"
wait "$pid" 2>/dev/null
"$MOUNT" "$conf" "$W/m" 2>"$W/errors"
grep -q "remove that mount with: fusermount3 -u" "$W/errors"
ok "a dead mount is named, with the way to remove it" $?
fusermount3 -u "$W/m"
"$MOUNT" "$conf" "$W/m" && mountpoint -q "$W/m"
ok "then the same place can be used again" $?
umount "$W/m"
"$MOUNT" "$conf" "$SELF" 2>"$W/errors"
grep -q "not a directory" "$W/errors"
ok "a file is no mount point" $?
timeout 120 strace -f -o /dev/null -P /dev/fuse -e inject=readv:error=ECONNABORTED \
	"$B/raftfs-mount" -f "$conf" "$W/m"
ok "an unmount during the read of a request is a normal end" $?
"$MOUNT" -d "$conf" "$W/m" 2>"$W/errors" &
pid=$!
wait_until 30 mountpoint -q "$W/m" && ls "$W/m" && umount "$W/m" && wait "$pid" &&
	grep -q 'opcode: READDIR' "$W/errors"
ok "-d shows the requests" $?

stop 1
"$MOUNT" "$conf" "$W/m" 2>"$W/errors"
[ $? -eq 4 ]
ok "a node that does not run is reported at once" $?
mkdir "$W/late"
mounts+=("$W/late")
"$MOUNT" -o _netdev,timeout=120s "$conf" "$W/late" &
pid=$!
by_fstab "$conf" fuse.raftfs _netdev,timeout=120s &
fstab_pid=$!
sleep 1
start 1
wait "$pid" && ls "$W/late" >/dev/null && mountpoint -q "$W/late"
ok "with _netdev, as at boot, the mount waits for its node" $?
wait "$fstab_pid"
ok "also by fstab" $?

stop 1
timeout -s KILL 60 umount "$W/late"
ok "umount does not wait for a node" $?

mkdir "$W/bare"
if chattr +i "$W/bare" 2>/dev/null && chattr -i "$W/bare"; then
	(cd "$W/bare" && "$B/raftfs-mount" --guard on && fails_as 1 'not permitted' touch early; guarded=$?
		"$B/raftfs-mount" --guard off && touch late && [ $guarded = 0 ])
	ok "not even root writes into a mount point while it is guarded" $?
else
	skip "the guard of a mount point" "this file system has no immutable flag"
fi
