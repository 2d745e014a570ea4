#!/usr/bin/env bash
# The disk of one node fills up: the cluster goes on, the node says so, and it
# recovers by itself when there is room again.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

extra_conf='raft {
	segment = 8MiB
}
storage {
	reserve = 8MiB
	map = 1GiB
}'
world 3
mount -t tmpfs -o size=64m,mode=700 raftfs-test "$W/n3/data" || exit 1
mounts+=("$W/n3/data")
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
rfs 1 put "$SELF" /file
ok "a file goes in" $?

# Below the reserve it still applies entries, but takes no file data.
wait_until 20 rfs 3 cat /file && wait_until 20 test -e "$W/n3/data/raftd/wal/spare"
fallocate -l $(($(df --output=avail -B1 "$W/n3/data" | tail -n 1) - 6000000)) "$W/n3/data/ballast"
expect_fault DISK_FULL n3
wait_until 10 all_say 'reads on this node may wait'
ok "with its effect on reads" $?
wait_until 10 grep -q 'storaged.*disk full' "$W/n3/log"
put_large() { head -c 1500000 /dev/urandom | rfs 1 put - "$1"; }
wait_until 20 put_large /large1 && wait_until 20 put_large /large2
expect_fault COPIES_MISSING n3
wait_until 10 all_say 'n3: lacks its copy of 2 files'
ok "files are counted, not chunks" $?

head -c 100000000 /dev/zero >>"$W/n3/data/ballast" 2>/dev/null
[ "$(df --output=avail -B1 "$W/n3/data" | tail -n 1)" -lt 8388608 ]
ok "n3's disk is full" $?
mkdir -p "$W/src"
for i in $(seq 1 40); do head -c 200000 /dev/urandom >"$W/src/f$i"; done
head -c 4000000 /dev/urandom >"$W/src/big"
rfs 1 put -r "$W/src" /tree >/dev/null
ok "the cluster takes large and small files without it" $?
rfs 2 get -r /tree "$W/dst" >/dev/null && diff -r "$W/src" "$W/dst"
ok "and gives them back" $?
says() { status_of 3 | grep -qE '"disk_full": *true'; }
wait_until 10 says
ok "n3's status says that its disk is full" $?
mkdir "$W/saved" && rfs 3 backup "$W/all.tar" && tar -C "$W/saved" -xf "$W/all.tar" tree && diff -r "$W/src" "$W/saved/tree/tree"
ok "a backup there has the files all the same" $?
quiet() { ! grep 'not kept' "$W/n3/log"; }
keeps_for 4 quiet
ok "it does not fetch and drop the same data again and again" $?
echo "# n3 has logged $(wc -l <"$W/n3/log") lines in $SECONDS s"

rm -f "$W/n3/data/ballast"
wait_until 20 has_room 3
ok "with room again it recovers by itself" $?
rm -rf "$W/dst"
has_all() {
	rm -rf "$W/dst"
	rfs 3 get -r /tree "$W/dst" >/dev/null 2>&1 &&
		diff -r "$W/src" "$W/dst"
}
wait_until 40 has_all
ok "and has every byte" $?
wait_until 40 all_say ^healthy
ok "no node misses a copy any more" $?
