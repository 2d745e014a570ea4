#!/usr/bin/env bash
# Three nodes store ten times a disk through the mount and verify it, while nodes
# and the store are killed. DISK_MIB is the size of a disk; FULL=1 makes it 1 GiB.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
needs_fuse

[ -z "${FULL:-}" ] || DISK_MIB=1024
DISK_MIB=${DISK_MIB:-64}
FILES=80
BYTES=$((DISK_MIB * 10 * 1024 * 1024 / FILES))

# A writer may get ENOSPC while the store is away. Any other error is a failure.
write_file() { # number
	local end=$((SECONDS + 300))
	until content "f$1" $BYTES |
		dd of="$W/mnt/f$1" bs=1M iflag=fullblock conv=fsync status=none 2>"$W/error"; do
		cat "$W/error"
		grep -q 'No space left' "$W/error" && [ $SECONDS -lt $end ] || return 1
		sleep 1
	done
}
verify_file() { is_file "$W/mnt/f$1" $BYTES; }

each_file() { # command
	local i
	for i in $(seq $FILES); do
		"$1" "$i" || return 1
		echo "$i" >"$W/done"
	done
}
begin() { # command
	echo 0 >"$W/done"
	each_file "$1" &
	worker=$!
}
await_file() { # number
	until [ "$(<"$W/done")" -ge "$1" ] 2>/dev/null || process_ended "$worker"; do sleep 0.05; done
}

# The work goes on for some files without the node.
kill_node_at() { # file N
	await_file "$1"
	crash "$2"
	await_file $(($1 + 3))
	start "$2"
	wait_until 60 serving "$2"
}
kill_store_at() { # file
	await_file "$1"
	kill_store
	start_store
}

show_memory() {
	local n line
	for n in 1 2 3; do
		line+=" n$n $(resident_kib $n raftd)/$(resident_kib $n storaged)/$(resident_kib $n objectd)"
	done
	echo "# $SECONDS s, $(($(objects_field 1 stored_bytes) >> 20)) MiB stored;" \
		"KiB of raftd/storaged/objectd:$line"
}

if [ "$DISK_MIB" -lt 512 ]; then
	make_disk=small_disk
	extra_conf='raft { segment = 8MiB }
storage { reserve = 8MiB map = 1GiB }'
else
	make_disk=loop_disk
	VOLUME_MB=1024
fi
world 3
for n in 1 2 3; do $make_disk $n "${DISK_MIB}M" || exit 1; done
objects_conf='checkpoint_interval = 10s'
use_store 1 2 3
start 1 2 3
start_store
wait_until 60 serving && turn_on 1 && mount_tree "$(sockets_from 1)" "$W/mnt"
ok "three nodes with disks of $DISK_MIB MiB have a store" $?

begin write_file
await_file 10 && show_memory
kill_node_at 15 "$(await_leader 1)"
await_file 25 && show_memory
kill_store_at 30
kill_node_at 45 1
await_file 55 && show_memory
kill_node_at 60 $(($(await_leader 1) % 3 + 1))
wait "$worker"
ok "$((DISK_MIB * 10)) MiB are written while three nodes and the store are killed" $?
wait_until 60 all_uploaded 1 && objects_is 1 stored_bytes $((FILES * BYTES))
ok "all of it is in the store" $?
cache_is_free() {
	status_of 1 | jq -e '(.nodes[0].storage | .disk_space.remaining > .free_bytes) and
		(.line | test("free on disk")) and all(.faults[]; .code != "DISK_FILLING")'
}
wait_until 30 cache_is_free
ok "a disk that its cache fills is not nearly full" $?
cache_is_used() { status_of 1 | jq -e '.nodes[0].storage | .disk_space and .disk_space.remaining <= .free_bytes'; }
lacks_nothing() { status_of 1 | jq -e 'all(.faults[]; .code != "COPIES_MISSING")'; }
wait_until 30 lacks_nothing
kill_store
wait_until 30 cache_is_used
ok "without the store, the cache does not count as free" $?
fails_as 3 'object store' rfs 1 -t 4 cat /f1 >/dev/null && keeps_for 8 lacks_nothing
ok "a failed read of evicted data is no missing copy" $?
start_store
wait_until 30 cache_is_free
ok "with the store, the room returns" $?
show_memory

umount "$W/mnt" && mount_tree "$(sockets_from 2)" "$W/mnt"
begin verify_file
kill_node_at 15 2
kill_store_at 40
kill_node_at 60 "$(await_leader 1)"
wait "$worker"
ok "a new mount verifies every byte while two nodes and the store are killed" $?
show_memory
objects_is 1 damaged_objects 0
ok "no object counts as damaged" $?
content put $((16 * BYTES)) | "$B/raftfs" -s "$(sockets_from 1)" put - /put &&
	is_file "$W/mnt/put" $((16 * BYTES))
ok "raftfs put stores a file of twice a disk" $?
