#!/usr/bin/env bash
# The bucket loses its identity, and gets old checkpoints back. Neither stops the
# cluster, but a wrong key and a copy of the cluster are still noticed.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"

BYTES=2000000

manifests() { s3_list | grep /manifest; }
checkpoints() { for _ in $(seq "$1"); do objects 1 checkpoint >/dev/null || return 1; done; }
has_identity() { [ "$(s3_get "$identity")" = "${identity%/*}" ]; }
restart() { stop 1 && start 1 && wait_until 60 serving; }
lacks_store() { [[ $(objects_field 1 fault) == *objects.* ]]; }
copy_to() { s3_put "$2" "$W/saved-$1"; } # saved name

world 1
objects_conf='cache = 0'
use_store 1
start 1
start_store
wait_until 60 serving && turn_on 1 && upload 1 /first $BYTES >"$W/first" && checkpoints 1
ok "a node has a store" $?
identity=$(s3_list | grep /identity)
old=$(manifests | tail -n 1)
s3_get "$old" >"$W/saved-old"

s3_delete "$identity" && restart && wait_until 20 has_identity && wait_until 20 reaches_store 1
ok "a lost identity is stored again" $?

for manifest in $(manifests); do s3_delete "$manifest"; done
echo damage >"$W/saved-damage"
copy_to damage "$identity" && restart && wait_until 20 has_identity
ok "so is a damaged one, with file data as the only proof" $?

(umask 077 && openssl rand -hex 32 >"$W/key")
cp "$W/n1/raftfs.conf" "$W/right.conf"
sed -i "s|^objects {|& encryption_key = \"$W/key\"|" "$W/n1/raftfs.conf"
s3_delete "$identity" && restart && wait_until 20 lacks_store && keeps_for 4 lacks_store &&
	! s3_list | grep /identity
ok "a node with a wrong key stores nothing" $?
cp "$W/right.conf" "$W/n1/raftfs.conf"
restart && wait_until 20 has_identity && checkpoints 5 && copy_to old "$old" &&
	rfs 1 rm /first && checkpoints 4 && wait_until 20 are_gone "$W/first" &&
	objects_is 1 forked false
ok "an old checkpoint that comes back is no other cluster" $?

# A copy that was idle has low log indexes, but the present time.
s3_get "$(manifests | tail -n 1)" >"$W/saved-new" &&
	copy_to new "${old%-*}-0000000000000001/manifest" && checkpoints 1 &&
	wait_until 20 objects_is 1 forked true
ok "a new checkpoint with an old number is one" $?
