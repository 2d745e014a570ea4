#!/usr/bin/env bash
# A node that cannot use the store reads through the nodes that can.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"

BYTES=3000000
FILES=(silent frozen denied saved returned)

put_named() { put_file 1 "/$1" $BYTES; }
is_reported() { [[ $(rfs "$node" status) == *"n$node: cannot use the object store"*"$1"* ]]; }

objects_conf='cache = 0'
world 3
use_store 1 2 3
start 1 2 3
start_store
wait_until 60 serving && turn_on 1 && for_each put_named "${FILES[@]}" &&
	wait_until 60 for_each is_cold 1 2 3
ok "the files are only in the store" $?

cut 1 "$STORE"
holds 1 /silent $BYTES
ok "a node reads while the store is silent towards it" $?
heal

objectd=$(child_pid 2 objectd)
kill -STOP "$objectd"
holds 2 /frozen $BYTES
ok "a node reads while its objectd hangs" $?
kill -CONT "$objectd"

node=$(await_leader 1)
(umask 077 && sed "s/$SECRET_KEY/wrong/" "$W/credentials" >"$W/credentials-wrong")
sed -i 's|/credentials"|/credentials-wrong"|' "$W/n$node/raftfs.conf"
kill -HUP "${supervisor_pid[$node]}"
wait_until 40 is_reported 403 && holds "$node" /denied $BYTES
ok "the leader reads with wrong credentials, and status names it" $?
rfs "$node" backup - 2>"$W/backup.log" >"$W/backup.tar" &&
	tar -xOf "$W/backup.tar" --wildcards '*saved' 2>/dev/null | cmp - <(content saved $BYTES)
ok "it makes a backup" $?
objects_is "$node" damaged_objects 0
ok "no object counts as damaged" $?
objects "$node" off >"$W/off.log" 2>&1 && wait_until 90 objects_is "$node" mode off &&
	holds "$node" /returned $BYTES
ok "it turns the store off" $?
