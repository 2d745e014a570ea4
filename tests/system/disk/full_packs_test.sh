#!/usr/bin/env bash
# A node without a free block or inode frees every second small file. Its packs
# have no index, and it leaves new data to the other nodes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

extra_conf='raft {
	segment = 32MiB
}
storage {
	reserve = 16MiB
	map = 1GiB
}'
world 3
data=$W/n3/data
packs=$data/storaged/packs
mount -t tmpfs -o size=160m,nr_inodes=400,mode=700 raftfs-test "$data" || exit 1
mounts+=("$data")
start 1 2 3
mkdir "$W/src" "$data/other"
head -c 800000 /dev/urandom | split -b 2000 -d -a 4 - "$W/src/"
wait_until 60 serving && rfs 1 put -r "$W/src" /tree >/dev/null &&
	wait_until 40 all_say ^healthy && rfs 3 ls /tree >/dev/null
ok "400 small files go in" $?

stop 3
rm "$packs"/*.index && truncate -s 35 "$packs/synced"
ok "n3's packs are as an earlier release leaves them" $?
head -c 200M /dev/zero >"$data/other/blocks" 2>/dev/null
touch "$data"/other/{1..400} 2>/dev/null
start 3
echo 'the late file' >"$W/src/late"
wait_until 20 rfs 1 put "$W/src/late" /tree/late &&
	wait_until 20 grep -q 'takes no more small data' "$W/n3/log"
ok "it starts without room, and cannot keep new data" $?

gone=("$W"/src/*[02468])
rm "${gone[@]}"
# Of 792 KiB, 396 stay in use. A compaction may begin before the last removal. The rest of the dead data then stays,
# because the last pack is compacted only for 256 KiB (LAST_DEAD_BYTES).
has_shrunk() { [ "$(du -ck "$packs"/*.pack | awk 'END { print $1 }')" -le $((396 + 256)) ]; }
rfs 1 rm "${gone[@]/#"$W"\/src//tree}" && wait_until 30 has_shrunk
ok "removed files give their space back" $?

rm -r "$data/other"
wait_until 40 all_say ^healthy && wait_until 20 grep -qa 'the late file' "$packs"/*.pack
ok "with room it becomes whole" $?
# n3 saves its list of bad chunks only at the scrub's next tick, so after a crash it may fetch the late file again.
rfs 1 rm /tree/late && rm "$W/src/late" || exit 1
crash 3
start 3
wait_until 40 all_say ^healthy && rfs 3 get -r /tree "$W/got" >/dev/null && diff -r "$W/src" "$W/got"
ok "after a crash it serves all files" $?
[ "$(number 3 chunks_fetched)" -eq 0 ]
ok "it has the other files on its own disk" $?
