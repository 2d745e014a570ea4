#!/usr/bin/env bash
# A backup needs no room on the node: not for its view, nor for its tables.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

extra_conf='raft {
	segment = 32MiB
}
storage {
	reserve = 16MiB
	map = 1GiB
}'
world 3
for n in 1 2 3; do
	mount -t tmpfs -o size=160m,nr_inodes=400,mode=700 raftfs-test "$W/n$n/data" || exit 1
	mounts+=("$W/n$n/data")
done
start 1 2 3
other=$W/n1/data/other
r() { TMPDIR=$other timeout 120 "$BESIDE" "$B/raftfs" -c "$W/n1/raftfs.conf" "$@" 2>"$W/err"; }
is_whole() { rm -rf "$W/out" && mkdir "$W/out" && r backup export "$@" - | tar -x -C "$W/out" && diff -r "$W/src" "$W/out/tree/src"; }
is_refused() { ! rfs 1 put "$W/src/large" /more 2>"$W/err" && grep -q 'no space left' "$W/err"; }

mkdir "$W/src" "$W/disk" "$W"/n{1,2,3}/data/other
head -c 800000 /dev/urandom | split -b 2000 -d -a 4 - "$W/src/"
head -c 5M /dev/urandom >"$W/src/large"
wait_until 60 serving && rfs 1 put -r "$W/src" /src 2>/dev/null && mount -t tmpfs raftfs-test "$W/disk" || exit 1
mounts+=("$W/disk")

for n in 1 2 3; do
	fallocate -l $(($(df --output=avail -B1 "$W/n$n/data" | tail -n 1) - (12 << 20))) "$W/n$n/data/other/ballast" || exit 1
done
wait_until 20 is_refused && r backup "$W/reserve.tar" && is_whole "$W/reserve.tar"
ok "nodes that have only their reserve make a whole backup" $?

for n in 1 2 3; do
	cat /dev/zero >"$W/n$n/data/other/rest"
	touch "$W/n$n"/data/other/{1..400}
done 2>/dev/null
rm "$W/src/0000" && rfs 1 rm /src/0000 && r backup --compact "$W/full.tar" && is_whole "$W/full.tar" &&
	grep -q 'opened in memory' "$W/n1/log"
ok "so do nodes without a free block or inode" $?
rm "$W/src/0001" && rfs 1 rm /src/0001 && r backup --since "$W/full.tar" "$W/next.tar" && is_whole "$W/next.tar"
ok "and an increment" $?
r backup schedule "$W/disk" >/dev/null && r backup schedule run >/dev/null && is_whole "$W/disk"
ok "and a new schedule" $?

# The backup waits for its reader, while the owner makes room.
mkfifo "$W/pipe"
r backup - >"$W/pipe" &
backup=$!
{ head -c 512 && rfs 1 rm -r /src 2>/dev/null && sleep 3 && cat; } <"$W/pipe" >"$W/stream.tar"
wait "$backup" && is_whole "$W/stream.tar"
ok "files that are removed meanwhile are in the backup" $?
