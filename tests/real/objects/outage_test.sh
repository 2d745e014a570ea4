#!/usr/bin/env bash
# The store is away until the disks are full; later it loses and damages objects.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
needs_fuse

BYTES=2000000

fill_disks() {
	for ((written = 0; written < 64; written++)); do
		content "fill$written" $BYTES |
			dd of="$W/mnt/fill$written" bs=32k iflag=fullblock conv=fsync status=none \
				2>"$W/refused" || return 0
	done
	return 1
}
holds_filling() { # N
	local i
	for ((i = 0; i < written; i++)); do holds "$1" "/fill$i" $BYTES || return 1; done
}
delete_all() { while read -r name; do s3_delete "$name" || return 1; done <"$1"; }
gives_eio() { ! cat "$W/mnt/$1" 2>"$W/refused" >/dev/null && grep -q 'Input/output' "$W/refused"; }
# The read waits for n3, which may have a copy.
is_reported() { ! rfs 1 -t 1 cat "/$1" && objects 1 damaged | grep -F "/$1"; }
has_no_chunks() { [ -z "$(find "$W/n$1/data/storaged/chunks" -type f -size +500k)" ]; }
is_repaired() { objects_is 1 damaged_objects 0 && is_cold 1 && is_cold 2; }

# Small writes travel in the log, and could soon use up so small a reserve.
extra_conf='raft { segment = 8MiB }
storage { reserve = 8MiB map = 1GiB }'
world 3
for n in 1 2 3; do small_disk $n 64m; done
objects_conf='cache = 0' use_store 1 2
use_store 3
start 1 2 3
start_store
wait_until 60 serving && turn_on 1 && mount_tree "$W/n1/run/files.sock" "$W/mnt"
ok "a cluster has a store, and only n3 has a cache" $?

upload 3 /lost $BYTES >"$W/lost" && upload 3 /damaged $BYTES >"$W/damaged" &&
	wait_until 20 for_each is_cold 1 2
stop 3
delete_all "$W/lost"
while read -r name; do
	s3_get "$name" | tr a b >"$W/changed" && s3_put "$name" "$W/changed"
done <"$W/damaged"
wait_until 60 serving && wait_until 20 for_each is_reported lost damaged
ok "reads find a missing and a damaged object, and their files are listed" $?
start 3
wait_until 30 is_repaired
ok "both are repaired from the copies of a node that comes back" $?
stop 3
wait_until 60 serving && is_file "$W/mnt/lost" $BYTES && holds 2 /damaged $BYTES
ok "and are read from the store again" $?
start 3

wait_until 60 serving && upload 3 /cached $BYTES >/dev/null && store_away &&
	holds 3 /cached $BYTES && holds 1 /cached $BYTES
ok "while the store is away, cached data is read, also from a peer" $?
fill_disks && grep -q 'No space left' "$W/refused" && [ "$written" -gt 3 ]
ok "writers go on for $written files, and then get ENOSPC" $?
for_each holds_filling 1 2 3 && holds 3 /cached $BYTES
ok "all that was written and cached stays readable" $?
store_back
wait_until 30 for_each is_cold 1 2 && wait_until 20 put_file 1 /after $((4 * BYTES))
ok "when the store is back, the data is uploaded and writers go on" $?
for_each holds_filling 1 2 3 && holds 2 /after $((4 * BYTES))
ok "nothing is lost" $?

sed -i 's/^objects {/& cache = 0/' "$W/n3/raftfs.conf"
kill -HUP "${supervisor_pid[3]}"
upload 1 /gone $BYTES >"$W/gone" && wait_until 20 for_each has_no_chunks 1 2 3 &&
	delete_all "$W/gone" && wait_until 20 is_reported gone && gives_eio gone
ok "a missing object of which no node has a copy gives EIO" $?
