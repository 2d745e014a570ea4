#!/usr/bin/env bash
# The bucket as an encrypted copy elsewhere: two nodes keep all data, beside a witness.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

declare -A sizes=()
add() { sizes[$2]=$3 && put_file "$@"; } # N path bytes
holds_all() { # N
	local path
	for path in "${!sizes[@]}"; do holds "$1" "$path" "${sizes[$path]}" || return 1; done
}
says() { objects "$1" status >"$W/objects" && grep -qE "$2" "$W/objects"; } # N pattern
has_all() { # N
	says "$1" "^n$1 .*keep-all, has all data" && all_uploaded "$1" &&
		objects_is "$1" cached_bytes "$(objects_field "$1" stored_bytes)"
}
has_no_chunks() { [ -z "$(find "$W/n$1/data/storaged" -path '*/chunks/*' -type f -size +500k)" ]; }
delete_all() { s3_list | while read -r name; do s3_delete "$name" || return 1; done; }
# One object is enough for the nodes to repair the bucket by themselves (E9d). So none may
# remain for a while, and no node may upload one because it has missed the outage.
lose_bucket() { store_away && wait_until 30 for_each misses_store 1 2 3 && delete_all && store_back; }
manifests() { s3_list | grep manifest; }
data_since() { # id of an object
	local name
	for name in $(data_objects); do [[ ${name##*/} < $1 ]] || s3_get "$name"; done
}
# Only a checkpoint that began after the last repair names no lost object. It carries the
# data that waits, so /unsaved may be uploaded later. Encryption adds less than a hundredth.
has_late_checkpoint() {
	local checkpoint
	checkpoint=$(manifests | sed 's|/manifest||; s|.*/||; s/-.*//' | sort | tail -n 1)
	[ -n "$checkpoint" ] && (($(data_since "$checkpoint" | wc -c) <= ${sizes["/unsaved"]} * 101 / 100))
}

world 4 3
rm -rf "$W"/n4/*
sed -i 's/^node "n1" {/& role = "keep-all"/; s/^node "n3" {/& role = "witness"/' "$W"/n[123]/raftfs.conf
start_store
(umask 077 && head -c 32 /dev/urandom | base64 >"$W/key")
objects_conf="encryption_key = \"$W/key\" cache = 0"
use_store 1 2 3
start 1 2 3
wait_until 60 serving && turn_on 1 && add 1 /large 20000000 && add 2 /medium 300000 && add 3 /small 3000 &&
	wait_until 20 is_cold 2 && wait_until 20 has_no_chunks 3 && wait_until 20 has_all 1
ok "with cache = 0, only the node that keeps all has the uploaded data" $?
rfs 1 df --json | jq -e '.free_bytes > 1e15' >/dev/null
ok "its df shows the room of the store, which the other two can use without it" $?
refuses 'still reaches' objects 1 on --force && objects_is 1 damaged_objects 0
ok "a bucket that is not lost is not filled again" $?

stop 1
caches_little() { [ "$(objects_field 1 cached_bytes)" -lt 1000000 ]; }
mkdir "$W/bare" && echo "chunk_dir = \"$W/bare\"" >>"$W/n1/raftfs.conf" && start 1 && wait_until 60 serving &&
	wait_until 30 status_says 2 CHUNK_DISK_OUT && refuses 'chunk_dir is out' objects 2 off --no-wait &&
	sleep 2 && caches_little
ok "a node without its chunk_dir has no large data cached, and the store stays on" $?
stop 1
sed -i '/^chunk_dir/d' "$W/n1/raftfs.conf"
wait_until 60 serving && store_away && wait_until 30 status_says 2 'n2.*cannot use the object store' &&
	refuses 'no other node keeps all' "$BESIDE" "$B/raftfs" -c "$W/n2/raftfs.conf" --yes members remove n1
ok "without the store, the only node that keeps all may not leave" $?
store_back
wait_until 20 rfs 2 members role n2 keep-all && wait_until 30 has_all 2
ok "a node that begins to keep all refills itself from the store" $?
add 2 /outage 5000000 && wait_until 20 all_uploaded 2 && holds_all 3
ok "the witness stands in for a data node, and reads" $?
start 1
wait_until 30 has_all 1 && wait_until 30 has_no_chunks 3
ok "a node that returns fetches what was uploaded meanwhile" $?

wait_until 20 manifests && store_away && stop 1 2 && start 1 2 && wait_until 60 serving && for_each holds_all 1 2 3
ok "without the store, every node reads all data, also after a restart" $?
add 1 /waiting 2097152 && wait_until 30 says 1 '^lag +unknown, at least 2.0 MiB; no node can use the bucket' &&
	wait_until 30 status_says 1 'n1: cannot use the object store' && grep -q 'its reads go on' "$W/status.1" &&
	grep -q '2.0 MiB waiting, no node can use the bucket' "$W/status.1"
ok "writes go on, and status shows how far the bucket lags" $?
store_back
wait_until 30 says 1 '^lag +0 B; '
ok "the bucket catches up" $?
objects 1 off >/dev/null 2>&1 && [ -z "$(data_objects)" ] && has_no_chunks 3 && turn_on 1 && wait_until 30 has_all 1
ok "the store goes off and on, and the witness fetches nothing" $?

is_lost_for() { objects_field "$1" fault | grep 'not below'; }
wait_until 20 manifests && lose_bucket && wait_until 30 for_each is_lost_for 1 2 3 &&
	for_each holds_all 1 2 3 && add 2 /unsaved 3000000
ok "a lost bucket loses nothing" $?
PREFIX=second
sed -i "s/prefix = .*/prefix = \"$PREFIX\"/" "$W"/n[123]/raftfs.conf
stop 1 2 3
start 1 2 3
wait_until 60 serving && wait_until 30 for_each is_lost_for 1 2 3 && wait_until 30 says 2 'has all data' &&
	objects 2 on --force --wait >"$W/said" 2>&1 && wait_until 30 has_late_checkpoint &&
	wait_until 30 status_says 1 '^healthy.* 0 B waiting, a recovery gives the state'
ok "objects on --force fills a new one, and a checkpoint follows" $?

# A directory with the name of a new base keeps a node from making checkpoints.
block_bases() { mkdir "$W/n$1/data/storaged/snapshots/copying.tmp"; }
allow_bases() { rmdir "$W/n$1/data/storaged/snapshots/copying.tmp"; }
newest_manifest() { manifests | sort | tail -n 1; }
has_newer_checkpoint() { [[ $(newest_manifest) > $before ]]; }
is_replaced() { [[ $(data_objects | tail -n 1) > $last ]] && objects_is 1 damaged_objects 0; }
wait_until 30 all_uploaded 1 && for_each block_bases 1 2 3 && before=$(newest_manifest) &&
	last=$(data_objects | tail -n 1) && s3_delete "$last" && wait_until 60 is_replaced && ! has_newer_checkpoint
ok "an object is repaired while no checkpoint can be made" $?
for_each crash 1 2 3 && for_each allow_bases 1 2 3 && start 1 2 3 && wait_until 60 serving &&
	wait_until 30 has_newer_checkpoint
ok "the checkpoint follows after a crash of all nodes" $?
before=$(newest_manifest)
stop 1 2 3 && start 1 2 3 && wait_until 60 serving && wait_until 30 status_says 1 ^healthy && sleep 3 &&
	! has_newer_checkpoint
ok "a restart without a repair stores none" $?

for n in 1 2 3; do crash $n && rm -rf "$W/n$n/data"; done
mkdir "$W/hdd"
on 4 objects recover --name n4 --keep-all --endpoint "$ENDPOINT" --bucket "$BUCKET" --prefix "$PREFIX" \
	--credentials "$W/credentials" --encryption-key "$W/key" --chunk-dir "$W/hdd" >"$W/said4" 2>&1
status=$?
adopt 4
[ $status = 0 ] && wait_until 30 has_all 4 && ! grep witness "$W/objects" &&
	[ -n "$(find "$W/hdd" -name '*.chunk')" ]
ok "after the loss of all nodes, a recovered node refills itself" $?
holds_recovered() { on 4 cat "$1" | cmp - <(content "$1" "${sizes[$1]}"); }
store_away && for_each holds_recovered "${!sizes[@]}"
ok "it has every file without the store" $?
