#!/usr/bin/env bash
# The store in df, status and metrics, and each of its faults.
# shellcheck source=tests/real/objects/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

EIO='storage I/O failed'

ask() { in_node 1 "$B/raftfs" -c "$W/n1/raftfs.conf" "$@"; }
says() { ask "${@:2}" 2>&1 | tee -a "$W/said" >"$W/last"; grep -q "$1" "$W/last"; } # pattern args...
ends_with() { ask "${@:2}" >"$W/last" && cat "$W/last" && jq -se "last.result == \"$1\"" "$W/last"; } # result args...
is_evicted() { says 'objects: 2.0 MiB stored, 0 B cached, 0 B waiting' df; }
shows() { says "\"$1\":$2" objects --json; } # key value
page_shows() { in_node 1 curl -sf --noproxy '*' http://127.0.0.1:7103/page.json | grep -qF "$1"; }

extra_conf='raft { segment = 8MiB }
storage { reserve = 8MiB map = 1GiB }'
objects_conf='cache = 0 checkpoint_interval = 1s'
world 1
use_store 1
start 1
start_store
head -c 1M /dev/urandom >"$W/file"
wait_until 30 serving && ! says objects df && ! says objects status && ! says objects_ metrics
ok "df, status and metrics say nothing of a store that is off" $?

{
	ask mkdir -p /a/b && ask put "$W/file" '/a/b/lost one' && ask put "$W/file" /old &&
		ask snapshot create "then" && ask rm /old && ask objects check && ends_with step objects check --json &&
		ends_with uploaded objects on --wait --timeout 30s --json &&
		ends_with checkpoint_stored objects checkpoint --timeout 30s --json
} >>"$W/said" 2>&1 && wait_until 20 is_evicted && says 'objects on: 2.0 MiB stored' status &&
	says '^raftfs_objects_stored_bytes{node="n1"} 2097152$' metrics
ok "they show the stored, cached and waiting bytes when it is on" $?
wait_until 20 page_shows '"stored_bytes":2097152,"cached_bytes":0,"waiting_bytes":0'
ok "so does the status page" $?

stop 1 # a checkpoint may have fetched the chunks, and reads would keep them in memory
for name in $(s3_list "" | grep /data/); do s3_delete "$name"; done
start 1
wait_until 30 serving && ask put "$W/file" /sound 2>/dev/null
# An object counts as lost only when it has been absent for some seconds.
wait_until 20 says "$EIO" cat '/a/b/lost one' && wait_until 20 says "$EIO" cat --at "then" /old
ok "data of a deleted object gives EIO" $?
expect_fault OBJECTS_DAMAGED ''
wait_until 20 says "files:  '/a/b/lost one' /.raftfs/snapshots/then/old$" status &&
	[ "$(ask objects damaged)" = $'/a/b/lost one\n/.raftfs/snapshots/then/old' ]
ok "the fault and objects damaged name the file, and the one of a snapshot" $?
ask rm -r /a && ask snapshot remove "then" && wait_until 20 shows damaged_objects 0
ok "the fault ends when they are removed" $?

stop 1
mv "$W/n1/data" "$W/n1/original" && mkdir "$W/n1/data" && small_disk 1 64m &&
	cp -a "$W/n1/original/." "$W/n1/data"
start 1
expect_fault OBJECTS_FORKED ''
says 'gone for good' objects adopt && shows forked true &&
	says 'belong to this cluster' objects adopt --force && shows forked false
ok "adopt needs --force" $?

kill_store
head -c 64M /dev/urandom | ask put - /large 2>/dev/null &
writer=$!
expect_fault STORE_UNREACHABLE n1
expect_fault UPLOADS_BEHIND n1
expect_fault CHECKPOINT_OLD ''
wait "$writer"

says fault status --json && says fault objects --json && says objects_ metrics &&
	! grep -rqsF "$SECRET_KEY" "$W/said" "$W"/n1/*log "$W/n1/run"
ok "no output, log or history has the secret key" $?
