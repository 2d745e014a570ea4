#!/usr/bin/env bash
# Compaction frees the objects of chunks that a snapshot keeps in part, also when
# no node has a copy of them.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
needs_fuse

objects_conf='cache = 0
checkpoint_interval = 1s'
world 3
use_store 1 2 3
start 1 2 3
start_store
wait_until 60 serving && turn_on 1 && mount_tree "$(sockets_from 2)" "$W/mnt"
ok "a cluster has a store" $?

upload 1 /cut 1000000 >"$W/whole" && wait_until 20 for_each is_cold 1 2 3 &&
	truncate -s 300000 "$W/mnt/cut" && rfs 1 snapshot create kept >/dev/null &&
	truncate -s 1000 "$W/mnt/cut"
ok "a stored file is cut before and after a snapshot" $?
wait_until 90 are_gone "$W/whole"
ok "its object is deleted" $?
wait_until 20 for_each is_cold 1 2 3 && holds 3 /cut 1000 &&
	is_file "$W/mnt/.raftfs/snapshots/kept/cut" 300000
ok "the file and its past are read from the copy" $?

frees() { [ "$(rfs 3 snapshot list --json | jq '.[0] | select(.frees_exact).frees_bytes')" = "$1" ]; }
wait_until 20 objects_is 1 stored_bytes 300000 && wait_until 20 frees 299000 &&
	rfs 1 snapshot remove kept && wait_until 90 objects_is 1 stored_bytes 1000
ok "the snapshot's removal frees in the store what its list has said" $?
