#!/usr/bin/env bash
# More programs wait for the store than a mount has threads. Other files stay usable.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
needs_fuse

READERS=64
BYTES=100000

put_cold() { put_file 1 "/cold$1" $BYTES; }
# Far less than the mount's time limit, after which the readers would give way.
in_time() { timeout -s KILL 20 "$@"; }
is_reading() { [ "$(readlink "/proc/${readers[$1]}/fd/0")" = "$W/mnt/cold$1" ]; } # number
has_read() { wait "${readers[$1]}" && is_file "$W/cold$1" $BYTES; }                # number

world 1
objects_conf='cache = 0' use_store 1
start 1
start_store
mapfile -t numbers < <(seq $READERS)
wait_until 60 serving && turn_on 1 && for_each put_cold "${numbers[@]}" &&
	wait_until 30 is_cold 1 && mount_tree "$W/n1/run/files.sock" "$W/mnt" timeout=300s &&
	store_away && put_file 1 /warm $BYTES
ok "the store is away with the only copies of $READERS files" $?

for n in "${numbers[@]}"; do
	cat <"$W/mnt/cold$n" >"$W/cold$n" &
	readers[n]=$!
done
wait_until 20 for_each is_reading "${numbers[@]}"
ok "a program reads each of them" $?
in_time cat "$W/mnt/warm" >"$W/warm" && is_file "$W/warm" $BYTES &&
	in_time dd if="$W/warm" of="$W/mnt/new" conv=fsync status=none &&
	in_time ls -l "$W/mnt" >/dev/null && for_each is_reading "${numbers[@]}"
ok "while they wait, the mount reads, writes and lists other files" $?

store_back
for_each has_read "${numbers[@]}"
ok "when the store is back, each gets its data" $?
