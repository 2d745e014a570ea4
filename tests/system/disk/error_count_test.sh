#!/usr/bin/env bash
# Damage that a node cannot repair counts once, however often it is read.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/sickdisk.sh
. tests/system/lib/sickdisk.sh
# shellcheck source=tests/system/lib/chunks.sh
. tests/system/lib/chunks.sh

extra_conf='raft {
	snapshot_after_entries = 50
	segment = 8MiB
}
storage {
	reserve = 8MiB
}'
world 1
sick_disk 1 300M || exit 2
data=$W/n1/data
mkdir "$W/src"
for i in $(seq 120); do echo "$i" >"$W/src/f$i"; done
head -c 300000 /dev/urandom >"$W/src/large"
start 1
wait_until 60 serving && rfs 1 put -r "$W/src" /tree >/dev/null &&
	wait_until 20 compgen -G "$data/storaged/snapshots/*.snap"
ok "a tree goes in" $?

scrub() { rfs 1 scrub >/dev/null 2>&1 || true; }
is_refused() { ! rfs 1 cat /tree/large >/dev/null 2>&1; }

read -r file offset _ < <(chunk_slots "$data/storaged/chunks")
disk 1 spoil "$file" $((offset + 100000)) && for_each is_refused 1 2 3 4 5 && for_each scrub 1 2 3
ok "a chunk with a bad sector is read again and again" $?
wait_until 10 status_says 1 'its start: 1 unreadable block, 1 damaged chunk$'
ok "status counts one block and one chunk" $?

# The checkpoint covers the first record, so raftd leaves it as it is.
printf spoilt | dd of="$(find "$data/raftd/wal" -name '*.wal' | sort | head -n 1)" bs=1 seek=12300 \
	conv=notrunc,fsync status=none
for_each scrub 1 2 3 && [ "$(grep -c 'has gone bad' "$W/n1/log")" -gt 1 ]
ok "each scrub meets a damaged record of the log" $?
wait_until 10 status_says 1 'its start: 1 unreadable block, 1 damaged place in the log, 1 damaged chunk$'
ok "status counts one place" $?
