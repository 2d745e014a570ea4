#!/usr/bin/env bash
# Compaction goes on during a backup on another node. It gives space back when
# all disks and a quota are full, also of chunks that a snapshot keeps.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/chunks.sh
. tests/system/lib/chunks.sh

needs_fuse

# Whole MiBs only: once there is room again, the rest of a cut chunk may go into a small file.
chunk_files() { chunk_slots "$W/n$1/data" | awk '$3 > 1024000' | wc -l; }
has_only_large() { [ "$(chunk_files "$1")" -eq 2 ]; } # N
has_all_chunks() { [ "$(chunk_files "$1")" -eq 10 ]; } # N
says() { status_of "$1" | grep -q "\"$2\": *true"; }  # N field
is_full() { grep -q 'storaged.*disk full' "$W/n$1/log"; }
has_lost_one() { [ "$(chunk_files "$1")" -eq 9 ]; } # N

extra_conf='raft {
	segment = 8MiB
}
storage {
	reserve = 16MiB
	map = 1GiB
}'
world 3
for n in 1 2 3; do
	mount -t tmpfs -o size=96m,mode=700 raftfs-test "$W/n$n/data" || exit 1
	mounts+=("$W/n$n/data")
done
start 1 2 3
wait_until 60 serving && make_leader 1
ok "a leader is elected" $?
mkdir "$W/m" "$W/local" && mounts+=("$W/m")
"$B/raftfs-mount" "$(sockets_from 1)" "$W/m"
ok "the tree is mounted" $?

head -c 2M /dev/urandom >"$W/local/large"
for name in cut{1..8}; do head -c 1M /dev/urandom >"$W/local/$name"; done
rfs 1 put -r "$W/local" /t >/dev/null &&
	wait_until 20 for_each has_all_chunks 1 2 3
ok "the files go in" $?

mkfifo "$W/pipe"
"$BESIDE" "$B/raftfs" -s "$W/n2/run/files.sock" backup - >"$W/pipe" 2>/dev/null &
backup=$!
exec 9<"$W/pipe"
wait_until 20 says 2 keeps_freed
ok "a backup reads on another node" $?
truncate -s 1000 "$W/local/cut1" "$W/m/t/cut1"
wait_until 60 for_each has_lost_one 1 3 && has_all_chunks 2
ok "a cut chunk goes meanwhile, but not on that node" $?
truncate -s 100000 "$W"/local/cut[2-8] "$W"/m/t/cut[2-8] &&
	cp -r "$W/local" "$W/earlier" && rfs 1 snapshot create s >/dev/null &&
	truncate -s 50000 "$W"/local/cut[2-8] "$W"/m/t/cut[2-8] &&
	rm "$W/local/cut8" "$W/m/t/cut8" && rfs 1 quota set /t bytes=1MiB >/dev/null
ok "the others are cut before and after a snapshot" $?

for n in 1 2 3; do
	wait_until 20 test -e "$W/n$n/data/raftd/wal/spare"
	free=$(df --output=avail -B1 "$W/n$n/data" | tail -n 1)
	fallocate -l $((free - (14 << 20))) "$W/n$n/data/ballast"
done
wait_until 10 for_each is_full 1 2 3
ok "all disks are full" $?
cat <&9 >/dev/null
wait $backup
ok "the backup ends" $?
wait_until 60 for_each has_only_large 1 2 3
ok "then the cut chunks go" $?
wait_until 20 for_each has_room 1 2 3
ok "and there is room again" $?
diff -r "$W/local" "$W/m/t" && diff -r "$W/earlier" "$W/m/.raftfs/snapshots/s/t"
ok "the files and the snapshot are as before" $?
rests() { leads "$(await_leader 1)" && ! says 1 compacting; }
wait_until 60 rests
ok "and compaction rests" $?
