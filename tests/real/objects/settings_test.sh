#!/usr/bin/env bash
# The leader's key or prefix becomes wrong while it uploads. No upload with the
# wrong one may count, because the node evicts at once.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"

BYTES=40000000
conf=$W/n1/raftfs.conf

# The file waits while the settings are wrong, and is stored afterwards.
outlasts() { # file command-that-repairs...
	wait_until 20 misses_store 1 && ! all_uploaded 1 && "${@:2}" &&
		kill -HUP "${supervisor_pid[1]}" && wait_until 30 is_cold 1 && holds 1 "$1" $BYTES
}

world 1
(umask 077 && openssl rand -hex 32 | tee "$W/right" >"$W/key")
objects_conf="cache = 0 encryption_key = \"$W/key\""
use_store 1
start 1
start_store
wait_until 60 serving && turn_on 1
ok "a node has a store" $?

# storaged is told nothing of this change.
openssl rand -hex 32 >"$W/key"
kill_daemon 1 objectd
put_file 1 /keyed $BYTES && outlasts /keyed cp "$W/right" "$W/key"
ok "data survives a restart of objectd with another key" $?

# The data waits until the reload has happened.
store_away
put_file 1 /moved $BYTES
sed -i "s/prefix = \"$PREFIX/&-wrong/" "$conf"
kill -HUP "${supervisor_pid[1]}"
store_back
outlasts /moved sed -i 's/-wrong//' "$conf"
ok "and a reload with another prefix" $?
objects_is 1 damaged_objects 0
ok "no object counts as damaged" $?
