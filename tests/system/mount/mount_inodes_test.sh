#!/usr/bin/env bash
# The kernel's view of an inode stays right: pages, listings, removed directories
# and access times. The mount's table ends with the kernel's cache.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 1
start 1
wait_until 60 serving
socket=$W/n1/run/files.sock

# With cache=0 no thread drops pages unasked, which would hide an old read.
mount_tree "$socket" "$W/here" cache=0,attr_timeout=0 &&
	mount_tree "$socket" "$W/there" attr_timeout=0 &&
	mount_tree "$socket" "$W/caching" attr_timeout=0 &&
	mount_tree "$socket" "$W/keeping" attr_timeout=600 &&
	mount_tree "$socket" "$W/keeping-alone" attr_timeout=600,cache=0
ok "the tree is mounted five times" $?

check() { # what case mount
	timeout 300 python3 tests/system/mount/mount_inodes.py "$2" "$W/$3" "$W/there"
	ok "$1" $?
}

check "a read after fchmod, futimens or ftruncate sees another mount's write" \
	set_then_read here
check "also with attr_timeout" set_then_read keeping-alone
check "a read sees a write whose time was set back" time_set_back here
check "more readers than workers get through a drop" many_readers here
check "a read sees what another mount has just appended" growing caching
check "programs that follow a log read no zeros" followers caching
check "a follower gets each line once while two mounts append" two_appenders caching
check "an append puts nothing into the kernel's pages" appended_past_pages here
check "an append is not shown at the offset that the kernel has guessed" guessed_offset here
check "cached pages follow a descriptor with O_APPEND, which can be mapped" \
	appended_beside_pages here
check "sendfile, splice and copy_file_range follow the size" grown_unasked caching
check "no zeros follow the end of a file that another mount has shortened" shortened here

mkdir "$W/names"
(cd "$W/names" && seq -f 'file%05g' 1600 | xargs touch)
timeout 300 "$B/raftfs" -s "$socket" put -r "$W/names" "$TOP/names" >/dev/null
check "a listing shows no name that was made after its start" renamed_listing here
for mount in keeping keeping-alone; do
	check "$mount: READDIR and READDIRPLUS alternate in one listing" \
		mixed_listing $mount
	check "$mount: a listing does not undo changes made meanwhile" \
		changed_listing $mount
done

check "entries end when the kernel forgets, and not before" forgetting keeping
check "two removed working directories stay empty directories" removed_cwd here
not_promised remote "access times are not updated" "the time of a read"
check "the time of a read shows at once, and then stays" access_time here
