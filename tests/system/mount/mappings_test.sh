#!/usr/bin/env bash
# Mapped pages are data like any other (Q11 to Q13). Also the flags and the limit of appends, and the set-gid bit.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh

needs_fuse
world 1
chmod 755 "$W"
far_admit
start 1
wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$W/other" commit=0
ok "a node has a mount for the other host" $?

check() { # mount check [argument]
	[ "$1" != fast ] || burst "$W/fast/fast"
	timeout 100 python3 tests/system/mount/mappings.py "$2" "$W/$1/$1/$2" "$W/other/$1/$2" "${@:3}"
}

for m in plain fast far; do
	mkdir -m 777 "$W/other/$m" "$W/$m" && mounts+=("$W/$m")
	case $m in
	plain) "$MOUNT" -f "$W/n1/run/files.sock" "$W/$m" & ;;
	fast) "$MOUNT" -f -o fast "$W/n1/run/files.sock" "$W/$m" & ;;
	far) far_mount 1 -f "$W/$m" & ;;
	esac
	pid=$!
	wait_until 30 mountpoint -q "$W/$m"
	check $m holes
	ok "$m: dirty pages are no holes, and true holes stay" $?
	check $m bytes_of_one_page
	ok "$m: a mapping keeps another host's bytes in its page" $?
	check $m one_byte
	ok "$m: the later writer of one byte gets an error" $?
	check $m lost_to_a_conflict
	ok "$m: no reader gets zeros for the pages that a conflict has cost" $?
	check $m lock_file
	ok "$m: a lock on another file orders two mappings" $?
	check $m truncation
	ok "$m: a mapping does not undo another host's truncation" $?
	check $m large_file
	ok "$m: two hosts write different pages of a large file" $?
	check $m busy_neighbour
	ok "$m: a busy writer does not starve a mapping" $?
	check $m append_flags
	ok "$m: RWF_APPEND appends, and RWF_NOAPPEND does not" $?
	check $m set_gid
	ok "$m: a change from outside the group takes the set-gid bit" $?
	check $m upgrade nsenter -t $pid --net "$(readlink /proc/$pid/exe)" --upgrade "$W/$m"
	ok "$m: a page that is dirty at an upgrade keeps another host's bytes" $?
	check $m one_writer $pid
	ok "$m: a file with one writer never fails" $?
done
mkdir "$W/other/crashing" "$W/crashing" && mounts+=("$W/crashing")
"$MOUNT" -f "$W/n1/run/files.sock" "$W/crashing" &
pid=$!
wait_until 30 mountpoint -q "$W/crashing" && check crashing crash $pid
ok "a page that is dirty at a crash keeps another host's bytes" $?
check plain long_append
ok "an append ends at 64 MiB, and returns that count" $?
