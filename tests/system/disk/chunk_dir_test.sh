#!/usr/bin/env bash
# Large data on its own disk: the label, a disk that dies, its replacement, and the move of chunks.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/sickdisk.sh
. tests/system/lib/sickdisk.sh

empty_world 3
n1=10.77.7.1
hdd=$W/hdd
mkdir "$W/hdd" "$W/hdd1" "$W/hdd3"
mounts+=("$W/hdd" "$W/hdd1" "$W/hdd3")
new_disk() { mount -t tmpfs -o size=300m,mode=755 raftfs-test "$1"; } # dir
truncate -s 300M "$W/n2/image" && PATH=$PATH:/usr/sbin mkfs.ext4 -q -b 4096 -m 0 "$W/n2/image" &&
	disk 2 mount "$hdd" errors=remount-ro,noinit_itable && new_disk "$W/hdd1" && new_disk "$W/hdd3" || exit 1
head -c 5M /dev/urandom >"$W/large"
before_end() {
	disk 2 heal
	for n in 1 2 3; do [ -n "${supervisor_pid[$n]:-}" ] || adopt $n; done
}
chunks_in() { find "$1" -name '*.chunk' -printf '%f\n' | sort; } # dir
has_all() { [ -n "$(chunks_in "$1/chunks")" ] && [ "$(chunks_in "$1/chunks")" = "$(chunks_in "$W/hdd1")" ]; } # dir
is_healthy() { on 1 status >/dev/null; }
stop_node() { local pid=${supervisor_pid[$1]}; stop "$1"; wait_until 30 process_ended "$pid"; } # N; it is no child
says() { wait_until 30 status_says 1 "$1"; }
serves() { # N name
	on "$1" put "$W/large" "/$2" && on "$1" put "$SELF" "/$2.small" &&
		on "$1" cat "/$2" | cmp - "$W/large" && on "$1" cat /first | cmp - "$W/large"
}

refuses 'mount the disk' on 1 init --chunk-dir "$W/absent" &&
	refuses 'an absolute path.*large data' on 1 init --chunk-dir hdd &&
	mkdir "$W/dead" && ln -s label "$W/dead/label" &&
	refuses 'cannot read the label' on 1 init --chunk-dir "$W/dead" &&
	as_node 1 init --chunk-dir "$W/hdd1" &&
	refuses 'chunks of another node' on 2 join --name n2 --chunk-dir "$W/hdd1" $n1 "$(token_in "$W/said1")" &&
	as_node 2 join --chunk-dir "$hdd" $n1 "$(token_in "$W/said1")" && as_node 3 join $n1 "$(on 1 invite -q)"
ok "init and join take an empty directory, and no other" $?
serves 2 first && wait_until 30 has_all "$hdd" && [ -z "$(chunks_in "$W/n2/data")" ] &&
	on 1 df | grep -q '^300.0 MiB total' && status_says 1 'disks of n1: data_dir has .* of 300.0 MiB free' nodes
ok "large data is only in chunk_dir; df shows that disk, and status both" $?
head -c 300M /dev/zero 2>/dev/null >"$W/hdd1/other"
says "file system of chunk_dir $W/hdd1" && rm "$W/hdd1/other" && wait_until 30 has_room 1
ok "status names a full chunk_dir" $?

disk 2 freeze 100
on 1 put "$W/large" /frozen && on 2 put "$SELF" /small && timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n2/raftfs.conf" put "$SELF" /small
ok "small writes do not wait for a frozen disk" $?
disk 2 heal

disk 2 die
serves 2 dying
ok "a node serves while its disk dies" $?
expect_fault CHUNK_DISK_OUT n2
says "touch $hdd/accept-disk" && serves 2 dead && on 1 members | grep -q 'n2.* voter' &&
	on 2 df | grep -q '^300.0 MiB total' && on 2 df | grep -q "^n2: chunk_dir $hdd is out of use" &&
	{ on 1 status nodes --json || :; } | jq -e 'any(.nodes[]; .chunk_dir_out and .free_bytes == null)' >/dev/null
ok "it votes and serves without the disk, and status names the next command" $?
stop_node 2 && umount "$hdd" && start 2 && says 'is not mounted' && wait_until 30 serves 2 bare && [ -z "$(ls -A "$hdd")" ]
ok "it starts without the disk, and writes nothing into the mount point" $?
refuses 'n2 does not have all data' on 1 members remove n3 --timeout 20s
ok "it is no evidence of a copy" $?

stop 2
new_disk "$hdd" && cp -a "$W/hdd1/." "$hdd" && touch "$hdd/accept-disk" && before=$(ls -R "$hdd") && start 2 &&
	says 'belongs to another node: n1' && [ "$(ls -R "$hdd")" = "$before" ]
ok "another node's disk is refused and left alone, even if accepted" $?
stop 2
umount "$hdd" && new_disk "$hdd" && touch "$hdd/accept-disk" && start 2 && wait_until 60 has_all "$hdd" && wait_until 30 is_healthy
ok "an accepted disk is refilled" $?
cp "$hdd/label" "$W/label" && stop 2 && cp "$W/label" "$hdd/label" &&
	rm "$(find "$hdd" -name "$(chunks_in "$hdd" | tail -n 1)")" && : >"$W/n2/log" && start 2 &&
	wait_until 30 grep -q 'may have older content' "$W/n2/log" && wait_until 60 has_all "$hdd"
ok "a disk with an older image is searched for missing chunks" $?

# The manual's recipe.
own=$W/n3/data/storaged
stop_node 3
echo "chunk_dir = \"$W/hdd3\"" >>"$W/n3/raftfs.conf" && start 3 && says "still in $own/chunks" && [ -z "$(ls -A "$W/hdd3")" ]
ok "the option alone moves and loses nothing" $?
stop 3
cp -a "$own/chunks" "$W/hdd3/" && sync -f "$W/hdd3" && mv "$own/chunks" "$own/chunks.old" && touch "$W/hdd3/accept-disk" &&
	start 3 && wait_until 60 is_healthy && on 3 scrub >/dev/null && has_all "$W/hdd3" &&
	[ "$(du -sk "$W/hdd3/chunks" | grep -o "^[0-9]*")" -le "$(du -sk "$own/chunks.old" | grep -o "^[0-9]*")" ] &&
	on 3 metrics | grep -q "^raftfs_storage_chunks_fetched_total.* 0$"
ok "moved chunks take no more room, and none is fetched again" $?

stop_node 1 && sed -i 's/^chunk_dir/#&/' "$W/n1/raftfs.conf" && start 1 && says 'that option is not set' &&
	stop 1 && sed -i 's/^#chunk_dir/chunk_dir/' "$W/n1/raftfs.conf" && start 1 && wait_until 60 is_healthy
ok "a removed option is reported, and can be set again" $?

crash 2
rm -rf "$W/n2/data"
wait_until 60 as_node 2 join --replace $n1 "$(on 1 invite -q)" && wait_until 60 has_all "$hdd" && ! compgen -G "$hdd/old-*"
ok "join --replace keeps chunk_dir and its chunks" $?
