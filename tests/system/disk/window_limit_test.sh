#!/usr/bin/env bash
# The default window gives way only to a short disk or its limit, and counts as free space (V11 to V14).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/space.sh
. tests/system/lib/space.sh

needs_fuse
extra_conf='raft { segment = 8MiB } storage { reserve = 16MiB map = 1GiB }'
world 3
sed -i '/^node "n3" {/a role = "witness"' "$W"/n[123]/raftfs.conf
sized_disk "$W/n1/data" 500 && sized_disk "$W/n2/data" 300 && sized_disk "$W/n3/data" 100 || exit 1
start 1 2 3
wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$W/m" && wait_until 30 rfs 1 snapshot window default >/dev/null ||
	exit 1

window() { rfs 1 --json snapshot window | jq ".$1"; }
free_mib() { echo $(($(rfs 1 --json df | jq .free_bytes) >> 20)); }
now() { date -u +%Y-%m-%dT%H:%M:%S.%NZ; }
write() { dd if=/dev/zero of="$W/m/$1" bs=1M count="$2" conv=fsync,notrunc status=none; } # name MiB
overwrite() { for _ in $(seq "$1"); do write image 10 && sleep 0.55 || return; done; }      # times
has_free() { (($(free_mib) >= $1)); } # MiB
# Beside a snapshot, the figure is an estimate that may be a few bytes too low until the next count. So round it.
holds() { ((($(window bytes) + (1 << 19)) >> 20 >= $1)); } # MiB
is_below() { ! holds "$1"; }                               # MiB
is_empty() { (($(window bytes) < 1 << 20)); }
leave_free() { # N MiB
	rm -f "$W/n$1/data/ballast" &&
		fallocate -l $(($(df --output=avail -B1M "$W/n$1/data" | tail -n 1) - $2))M "$W/n$1/data/ballast"
}
has_folder() { rm -rf "$W/back" && rfs 2 get -r --at "$before" /folder "$W/back" 2>/dev/null && diff -r "$W/folder" "$W/back"; }
cause() { rfs 1 --json status | jq -r .window_shortened; }
has_cause() { [[ $(cause) == *"$1"* ]]; }

[ "$(window window_ns)" = $((7 * 86400 * 10 ** 9)) ] && [ "$(window limit_bytes)" = 0 ]
ok "the default window keeps a week, and has no limit" $?

# The folder lives for little more than a step, between overwrites.
oldest_ns=$(window oldest_ns)
mkdir "$W/folder" && head -c 100K /dev/urandom | split -b 10K - "$W/folder/" && overwrite 1 &&
	cp -r "$W/folder" "$W/m/" && sleep 1.1 && before=$(now) && rm -r "$W/m/folder" && overwrite 14 && wait_until 10 holds 140
ok "the window takes half of a disk while a fifth is free" $?
is_full() { [[ $(status_of "$1") == *'"disk_full":true'* ]]; } # N
leave_free 3 10 && wait_until 20 is_full 3 && sleep 2 && holds 140 && rm "$W/n3/data/ballast"
ok "a full witness costs it nothing" $?
# The fifth is 60 MiB, and the margin ends at 53 MiB. A gap must be below a quarter of its age.
sleep 2 && leave_free 2 58 && date >"$W/m/date" && wait_until 20 is_below 140 && has_folder &&
	[ "$(window oldest_ns)" = "$oldest_ns" ] && [ "$(cause)" = null ]
ok "with less than a fifth free it gets coarser, and keeps its oldest tree and a deleted folder" $?
# As the trees age, a coarser window frees more. So take that room too.
is_squeezed() { has_cause 'data_dir of n2' || { leave_free 2 45 && sleep 1.5 && false; }; }
wait_until 30 is_squeezed && [[ $(rfs 1 status) == *shortened*' ago because '*n2* ]] && holds 10
ok "within the margin it gets shorter, and the status names the disk" $?
rm "$W/n2/data/ballast"

rfs 1 snapshot window default 30d bytes=20MiB | grep -q 'of at most 20' && [ "$(window window_ns)" = $((30 * 86400 * 10 ** 9)) ] &&
	overwrite 4 && wait_until 10 is_below 21 && wait_until 10 has_cause limit && holds 10
ok "an administrator sets another length, and a limit" $?

# On a terminal, a restore of the whole tree waits for an answer.
rfs 1 snapshot window default >/dev/null && cp -r "$W/folder" "$W/m/" && sleep 1.1 && before=$(now) && rm -r "$W/m/folder" &&
	overwrite 3 || exit 1
coproc restorer { script -qec "$B/raftfs -c $W/n1/raftfs.conf snapshot restore $before" /dev/null >"$W/asked"; }
is_pinned() { rfs 1 log --since -1min | grep -q pin-window; }
wait_until 20 is_pinned && rfs 1 snapshot window default bytes=1MiB >/dev/null && sleep 2 && has_folder &&
	echo n >&"${restorer[1]}" && wait_until 20 is_empty
ok "a running restore pins the tree that it reads, until it ends" $?

rfs 1 snapshot window default >/dev/null || exit 1
rfs 1 snapshot forget --yes >/dev/null && wait_until 10 is_empty && write old 30 && sleep 2 && full_mib=$(free_mib) &&
	rm "$W/m/old" && wait_until 10 holds 30 && has_free $((full_mib + 28))
ok "df counts a deleted file as free, although the window keeps it" $?
fallocate -l "$(($(free_mib) - LESS_MIB))M" "$W/m/sparse" &&
	! fallocate -l "$(($(free_mib) + LESS_MIB))M" "$W/m/sparse" 2>/dev/null && holds 30
ok "so does fallocate, and one that is too large costs the window nothing" $?

# 50 MiB that a snapshot keeps are neither free nor a reason to thin the window.
oldest_ns=$(window oldest_ns)
write kept 50 && rfs 1 snapshot create s >/dev/null && rm "$W/m/kept" && sleep 3 && holds 30 && ! holds 35 &&
	[ "$(window oldest_ns)" = "$oldest_ns" ]
ok "the data of a snapshot does not count for the window" $?

# Beyond the reserve, writers are pressed below 50 MiB, and the margin is 37 MiB.
leave_free 2 62 && for _ in 1 2 3; do echo x | dd of="$W/m/small" conv=fsync status=none && sleep 0.7; done && holds 30 &&
	rm "$W/n2/data/ballast"
ok "a writer that finds little room outside the margin costs no deleted file" $?
point=$(rfs 1 --json snapshot restore s /image 2>/dev/null | jq -r .undo_point) && leave_free 2 14 && wait_until 20 is_empty &&
	wait_until 20 has_room 2 && write new 8 && rfs 1 snapshot list --undo | grep -qF "$point"
ok "when another program fills a disk, the window goes, and an undo point stays" $?

is_quiet() {
	local index
	index=$(number 1 applied_index) && sleep 3 && [ "$(number 1 applied_index)" = "$index" ]
}
# The window shows only a file that has lived through the end of a step.
sleep 1.1 && rm "$W/n2/data/ballast" && rm "$W/m/new" && umount "$W/m" && wait_until 10 holds 8 && wait_until 30 is_quiet && holds 8
ok "an idle cluster adds nothing to its log, and keeps its window" $?
