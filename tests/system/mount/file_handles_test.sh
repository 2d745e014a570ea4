#!/usr/bin/env bash
# File handles and offsets in directories are valid on every mount, as NFS servers need.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
not_promised subdir "no mount has the top of the tree" "a handle of a snapshot" "so does a remote client"
world 3
declare -A clients=([whole]='ro:/ squash = none' [squashed]='rw:/ squash = root'
	[confined]='rw:/inside squash = none')
for name in "${!clients[@]}"; do
	key=$("$B/raftfs" keygen "$W/$name.key" | grep 'key *=')
	extra_conf+="client $name { $key allow = ${clients[$name]} }"$'\n'
done
for n in 1 2 3; do node_conf $n >"$W/n$n/raftfs.conf"; done
start 1 2 3
wait_until 60 serving
export RAFTFS=$B/raftfs SOCKET=$W/n3/run/files.sock

mount_tree "$W/n1/run/files.sock" "$W/here" && mount_tree "$W/n2/run/files.sock" "$W/there"
ok "two nodes have the tree mounted" $?

handles() { timeout 300 python3 tests/system/mount/file_handles.py "$@"; }
check() { # what case
	handles "$2" "$W/here" "$W/there"
	ok "$1" $?
}

check "each kind of inode opens after the kernel forgot it, and on another node" kinds
check "a directory finds its path, also after a move" parents
check "handles of removed inodes and unused numbers are stale" removed
check "what was opened by handle shows the changes of another node" changes
check "a listing continues on another node while its names are removed" offsets
# A remote client gets no ticket for the past by a number.
in_mode remote || check "a handle of a snapshot's file gives that version, or is stale" snapshots

mkdir "$W/here/inside" && echo -n in >"$W/here/inside/file" && echo -n out >"$W/here/outside"
handles save "$W/here" inside/file >"$W/inside.handle"
handles save "$W/here" outside >"$W/outside.handle"
gives() { [ "$(handles show "$W/$1" - <"$W/$2.handle")" = "$3" ]; } # mount handle content

for option in ro inotify attr_timeout=60 cache=0; do
	mount_tree "$SOCKET" "$W/$option" $option && gives $option outside out
	ok "a new mount with $option opens a handle" $?
done

for name in "${!clients[@]}"; do
	sed "s/^self.*/self = $name/; s|/n1/node.key|/$name.key|" "$W/n1/raftfs.conf" >"$W/$name.conf"
	mkdir "$W/$name" && in_node 1 "$BESIDE" "$B/raftfs-mount" "$W/$name.conf" "$W/$name" && mounts+=("$W/$name")
done
gives whole outside out
ok "so does a remote client that has the whole tree, and is not squashed" $?
gives squashed outside stale && gives confined outside stale && gives confined inside stale
ok "other remote clients reach nothing by its number" $?
ls "$W/confined" >/dev/null && mount -i -o remount "$W/confined" && gives confined inside in
ok "but they open what they have listed" $?
