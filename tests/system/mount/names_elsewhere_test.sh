#!/usr/bin/env bash
# Calls succeed as on a local disk while another mount moves and removes their names.
# On a remote client, descriptors keep their rights, and a refusal harms nobody else.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

needs_fuse
not_promised attr_timeout "names may be old" "a directory that another" "also in an" "a moved" "O_CREAT"
world 1
key=$("$B/raftfs" keygen "$W/far.key" | grep 'key *=')
extra_conf="client far { $key allow = rw:/ squash = root }" node_conf 1 >"$W/n1/raftfs.conf"
sed "s/^self.*/self = far/; s|$W/n1/node.key|$W/far.key|" "$W/n1/raftfs.conf" >"$W/far.conf"
start 1
wait_until 60 serving
socket=$W/n1/run/files.sock

# The mount "old" takes the kernel for one that drops a name when its lookup is refused.
mkdir "$W/far" "$W/old"
mounts+=("$W/far" "$W/old")
mount_tree "$socket" "$W/here" && mount_tree "$socket" "$W/there" &&
	chmod 777 "$W/here" && in_node 1 "$MOUNT" "$W/far.conf" "$W/far" &&
	in_node 1 setarch --uname-2.6 "$MOUNT" "$W/far.conf" "$W/old"
ok "the tree is mounted four times" $?

check() { # what case [mount]
	timeout 300 python3 tests/system/mount/names_elsewhere.py "$2" "$W/${3:-here}" "$W/there"
	ok "$1" $?
}

check "a directory that another mount has moved can be moved on" moved_on
check "also in an exchange, and in the middle of a path" moved_both
check "a moved directory can get an entry with its own name" moved_same_name
check "a moved directory is found while its old parent is busy" moved_busy
check "a moved directory that is open gives EEXIST, and can be removed" moved_in_use
check "a moved directory that is open is found during a slow rename" moved_during_rename
check "a directory that this mount moves keeps its path" moved_here
check "O_CREAT never fails while another mount removes the name" created
check "it does not open a file of another user that way" not_permitted
check "a descriptor keeps its rights when its program changes user, and gains none" dropped far

mkdir "$W/kept" "$W/fusectl" "$W/there/wide" && touch "$W"/there/wide/{0..3} && sync "$W/there/wide"
mounts+=("$W/kept")
"$B/raftfs-mount" -f -o attr_timeout=600 "$socket" "$W/kept" &
wait_until 60 mountpoint -q "$W/kept" && mount -t fusectl none "$W/fusectl" &&
	python3 tests/system/mount/parallel_lookups.py $! "$W/kept$TOP/wide" "$W/fusectl"
ok "lookups and listings of one directory do not wait for each other" $?
umount "$W/fusectl" "$W/kept"

home=$W/old/alice
alice() { setpriv --reuid 4001 --regid 4001 --clear-groups "$@"; }
fails_with() { ! "${@:2}" >"$W/out" 2>&1 && grep -q "$1" "$W/out"; } # text command...
alice mkdir -m 700 "$W/old/empty" && alice mkdir -p "$home/data" &&
	mount -t tmpfs none "$home/data" && alice chmod 700 "$home"
ok "a private home has a mount in it" $?
outwait_kernel
! in_mode lease || sleep 1.1 # the name was lent before the chmod (K14)
# Of all errors, Linux 6.1 keeps the name only at ENOMEM and EINTR.
fails_with "allocate memory" stat "$home/data" && fails_with "allocate memory" stat "$home/absent"
ok "squashed root is refused there, with an error that keeps the name" $?
fails_with "Permission denied" stat "$W/old/empty/absent"
ok "where the kernel has no names, the error is EACCES" $?
fails_as 1 'Permission denied' stat "$W/far/alice/data" && alice touch "$home/data/file" &&
	[ -z "$(ls "$W/there/alice/data")" ]
ok "the owner still has her mount" $?
alice chmod 755 "$home" && umount "$home/data"
