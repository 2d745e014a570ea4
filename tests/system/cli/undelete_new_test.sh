#!/usr/bin/env bash
# A newcomer makes a cluster and mounts it as README.md says, deletes a folder, and has it back with one command.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

needs_fuse
empty_world 3
unset RAFTFS_SOCKET
mount_on() { # N
	mkdir "$W/m$1" && mounts+=("$W/m$1") &&
		in_node "$1" "$MOUNT" -o "fast,config=$W/n$1/raftfs.conf" n1,n2,n3:/ "$W/m$1"
}
slip() { cp -a docs "$W/m1/$1" && sleep 1 && rm -r "${W:?}/m1/$1"; } # folder

as_node 1 init && paste_on 2 "$W/said1" join --name n2 && paste_on 3 "$W/said2" join --name n3 &&
	wait_until 30 on 1 status && mount_on 1 && mount_on 2
ok "three new hosts have a cluster and fast mounts" $?
slip first && in_node 1 "$B/raftfs" undelete "$W/m1/first" && diff -r docs "$W/m1/first"
ok "a folder that was made a second before its deletion comes back" $?
slip second && in_node 2 "$B/raftfs" undelete "$W/m2/second" && diff -r docs "$W/m2/second"
ok "also on another host, while the first may not have sent the deletion yet" $?
