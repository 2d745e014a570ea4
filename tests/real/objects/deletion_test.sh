#!/usr/bin/env bash
# Objects stay while anything may read them, and no longer.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
needs_fuse

BYTES=3000000

checkpoints() { s3_list | grep -o '.*/checkpoints/[^/]*' | sort -u; }
has_newer_checkpoint() { [[ $(checkpoints | tail -n 1) > $1 ]]; }
# Three are kept, so the horizon could pass all earlier entries after five.
outwait_checkpoints() {
	for _ in 1 2 3 4 5; do
		wait_until 20 has_newer_checkpoint "$(checkpoints | tail -n 1)" || return 1
	done
}
has_no_data() { s3_list >"$W/listed" && ! grep /data/ "$W/listed"; }
has_new_object() { s3_list | grep /data/ >"$W/orphan"; }

objects_conf='cache = 0
checkpoint_interval = 1s'
world 3
use_store 1 2 3
start 1 2 3
start_store
wait_until 60 serving && turn_on 1 && mount_tree "$(sockets_from 2)" "$W/mnt"
ok "a cluster has a store" $?

upload 1 /snapped $BYTES >"$W/snapped" && rfs 1 snapshot create kept >/dev/null &&
	upload 1 /open $BYTES >"$W/open" && upload 1 /plain $BYTES >"$W/plain" &&
	upload 1 /sparse $BYTES >"$W/sparse" && exec 7<"$W/mnt/open" &&
	rfs 1 rm /snapped /open /plain &&
	fallocate -p -o 0 -l $((2 << 20)) "$W/mnt/sparse" && wait_until 30 are_gone "$W/plain"
ok "the objects of a removed file are deleted" $?
wait_until 20 for_each is_cold 1 2 3 && are_kept "$W/open" && cmp - <(content open $BYTES) <&7
ok "a removed file that is open keeps its objects" $?
are_kept "$W/snapped" && rfs 3 snapshot restore --to /snapped kept /snapped >/dev/null &&
	holds 3 /snapped $BYTES
ok "a snapshot keeps its objects" $?
head -n 1 "$W/sparse" >"$W/first"
wait_until 30 are_gone "$W/first" &&
	rfs 3 cat /sparse | cmp -i $((2 << 20)) - <(content sparse $BYTES)
ok "a mostly dead object is rewritten" $?
exec 7<&-

# The backup stands still at its first file, because nobody reads the pipe.
upload 1 /a-first $((4 * BYTES)) >/dev/null && upload 1 /z-saved $BYTES >"$W/saved" &&
	wait_until 20 for_each is_cold 1 2 3
exec 7< <(timeout 600 "$BESIDE" "$B/raftfs" -s "$W/n3/run/files.sock" backup - 2>"$W/backup.log")
dd bs=512 count=1 status=none <&7 >"$W/backup.tar"
rfs 1 rm /a-first /z-saved /snapped /sparse && rfs 1 snapshot remove kept >/dev/null &&
	outwait_checkpoints && are_kept "$W/saved"
ok "a running backup keeps the objects of removed files" $?
cat <&7 >>"$W/backup.tar" && "$B/raftfs" backup verify "$W/backup.tar" >/dev/null &&
	tar -xOf "$W/backup.tar" --wildcards '*z-saved' 2>/dev/null | cmp - <(content z-saved $BYTES)
ok "and is complete" $?
exec 7<&-
wait_until 30 has_no_data
ok "without snapshot, open file and backup, all data objects are deleted" $?
umount "$W/mnt"

# The store takes an object, but the leader dies before the log records that.
leader=$(await_leader 1)
other=$((leader % 3 + 1))
success=0x$(printf 'HTTP/1.1 200' | od -An -tx1 | tr -d ' ')
in_node "$leader" nft add rule inet cut loss tcp sport 8333 @ih,0,96 "$success" drop
put_file "$other" /late $BYTES && wait_until 10 has_new_object && ! all_uploaded "$other"
ok "an object is in the bucket, but its uploader gets no answer" $?
crash "$leader"
wait_until 30 are_gone "$W/orphan" && wait_until 20 is_cold "$other" && holds "$other" /late $BYTES
ok "the next leader deletes that object, and uploads the data again" $?
