#!/usr/bin/env bash
# The default window keeps to its limit, counts as free space, and spares deleted files (V13, V14).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/space.sh
. tests/system/lib/space.sh

needs_fuse
extra_conf='raft { segment = 8MiB } storage { reserve = 16MiB map = 1GiB }'
world 2
sized_disk "$W/n1/data" 400 && sized_disk "$W/n2/data" 200 || exit 1
start 1 2
wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$W/m" && wait_until 30 rfs 1 snapshot window default >/dev/null ||
	exit 1

window() { rfs 1 --json snapshot window | jq ".$1"; }
free_mib() { echo $(($(rfs 1 --json df | jq .free_bytes) >> 20)); }
now() { date -u +%Y-%m-%dT%H:%M:%S.%NZ; }
write() { dd if=/dev/zero of="$W/m/$1" bs=1M count="$2" conv=fsync,notrunc status=none; } # name MiB
overwrite() { for _ in $(seq "$1"); do write image 10 && sleep 0.3 || return; done; }      # times
is_small() { (($(window bytes) <= 40 << 20)); }

# The folder lives for little more than a step, between overwrites.
mkdir "$W/folder" && head -c 100K /dev/urandom | split -b 10K - "$W/folder/" && overwrite 4 &&
	cp -r "$W/folder" "$W/m/" && sleep 1.1 && before=$(now) && rm -r "$W/m/folder" &&
	overwrite 10 && thinned=$(now) && overwrite 24 && wait_until 10 is_small
ok "an image is overwritten with eight times the limit, and the window stays below it" $?
[ "$(window limit_bytes)" = $((40 << 20)) ]
ok "the limit is a fifth of the smaller disk" $?
rfs 2 get -r --at "$before" /folder "$W/back" 2>/dev/null && diff -r "$W/folder" "$W/back"
ok "the folder that was deleted before that is still there" $?
rfs 2 ls --at "$thinned" / 2>&1 >/dev/null | grep -E 'lacks the changes of the last [0-9.]+ ?s'
ok "a read at a time that has lost its moment says how much it lacks" $?

has_free() { (($(free_mib) >= $1)); } # MiB
# Beside a snapshot, the figure is an estimate that may be a few bytes too low until the next count. So round it.
holds() { ((($(window bytes) + (1 << 19)) >> 20 >= $1)); } # MiB
is_empty() { (($(window bytes) < 1 << 20)); }

write image 42 && rfs 1 snapshot forget --yes >/dev/null && cp -r "$W/folder" "$W/m/" && sleep 1.1 && before=$(now) &&
	rm -r "$W/m/folder" && write image 42 && sleep 3 && holds 42 &&
	rfs 2 get -r --at "$before" /folder "$W/back2" 2>/dev/null && diff -r "$W/folder" "$W/back2" &&
	rfs 1 snapshot window | grep -q 'above its limit of 40'
ok "a deleted folder also outlasts the overwriting of an image that exceeds the limit" $?
rm "$W/m/image" && wait_until 10 is_small && write image 10
ok "without present data, the window returns to its limit" $?

rfs 1 snapshot forget --yes >/dev/null && wait_until 10 is_empty && write old 30 && sleep 2 && full_mib=$(free_mib) &&
	rm "$W/m/old" && wait_until 10 holds 30 && has_free $((full_mib + 28))
ok "df counts a deleted file as free, although the window keeps it" $?
fallocate -l "$(($(free_mib) - 4))M" "$W/m/sparse" && ! fallocate -l 190M "$W/m/sparse" 2>/dev/null && holds 30
ok "so does fallocate, and one that is too large costs the window nothing" $?

# 50 MiB that a snapshot keeps are neither free nor a reason to thin the window.
oldest_ns=$(window oldest_ns)
write kept 50 && rfs 1 snapshot create s >/dev/null && rm "$W/m/kept" && sleep 3 && holds 30 && ! holds 35 &&
	[ "$(window oldest_ns)" = "$oldest_ns" ]
ok "the data of a snapshot does not count for the window" $?

leave_free() { fallocate -l $(($(df --output=avail -B1M "$W/n2/data" | tail -n 1) - $1))M "$W/n2/data/ballast"; }
# Beyond the reserve, writers are pressed below 33 MiB, and the margin is 25 MiB.
leave_free 48 && for _ in 1 2 3; do echo x | dd of="$W/m/small" conv=fsync status=none && sleep 0.7; done && holds 30 &&
	rm "$W/n2/data/ballast"
ok "a writer that finds little room outside the margin costs no deleted file" $?
point=$(rfs 1 --json snapshot restore s /image 2>/dev/null | jq -r .undo_point) && leave_free 14 && wait_until 20 is_empty &&
	wait_until 20 has_room 2 && write new 8 && rfs 1 snapshot list --undo | grep -qF "$point"
ok "when another program fills a disk, the window goes, and an undo point stays" $?

is_quiet() {
	local index
	index=$(number 1 applied_index) && sleep 3 && [ "$(number 1 applied_index)" = "$index" ]
}
# The window shows only a file that has lived through the end of a step.
sleep 1.1 && rm "$W/n2/data/ballast" && rm "$W/m/new" && umount "$W/m" && wait_until 10 holds 8 && wait_until 30 is_quiet && holds 8
ok "an idle cluster adds nothing to its log, and keeps its window" $?
