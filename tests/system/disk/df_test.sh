#!/usr/bin/env bash
# df shows everywhere what a writer can write: with unequal disks, a quota, a node that is away or full, and a chunk_dir.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh
# shellcheck source=tests/system/lib/space.sh
. tests/system/lib/space.sh

needs_fuse
extra_conf='raft { segment = 8MiB } storage { reserve = 16MiB map = 1GiB }'
world 3
far_admit
sized_disk "$W/n1/data" 90 && sized_disk "$W/n2/data" 150 && sized_disk "$W/n3/data" 120 &&
	sized_disk "$W/hdd" 200 || exit 1
echo "chunk_dir = \"$W/hdd\"" >>"$W/n3/raftfs.conf"
touch "$W/hdd/accept-disk"
start 1 2 3
wait_until 60 serving && mount_all 1 2 3 && wait_until 30 all_say ^healthy
ok "three nodes with unequal disks serve" $?

empty() { # MiB that df must show again
	rm -f "$W"/m3/fill* "$W"/m3/q/fill* && wait_until 60 has_back "$1"
}
has_back() { for_each has_room "${!supervisor_pid[@]}" && figures_agree '' && ((shown_mib >= $1)); }

mkdir "$W/m1/q" && rfs 1 quota set /q bytes=10GiB >/dev/null &&
	rfs 1 df --json /q | jq -e '.free_bytes > 0 and .total_bytes == .free_bytes' >/dev/null &&
	(($(df --output=used "$W/m1/q" | tail -n 1) == 0))
ok "an empty directory uses nothing of a quota that exceeds the disks" $?
rfs 1 quota set /q bytes=30MiB >/dev/null && df_is_true 2 q && ((promised_mib == 30))
ok "below a quota" $?
empty 80 && df_is_true 1 '' && ((promised_mib > 80))
ok "the second largest disk counts, also for a writer on the smallest" $?
empty 80 && fallocate -l 70M "$W/m1/fill" && ! fallocate -l 140M "$W/m3/fill2" 2>/dev/null
ok "fallocate goes by the same figure" $?

writes_mib() { dd if=/dev/zero of="$(mktemp "$W/$1/fillXXXX")" bs=1M count="$2" conv=fsync status=none; } # mount MiB
# The time limit of the waiting writer must not run out while this script looks at it and starts the node.
mount_tree "$W/n3/run/files.sock" "$W/patient" hard || exit 1
umount "$W/m2" && rmdir "$W/m2" && stop 2 && wait_until 30 serving && wait_until 30 has_settled '' &&
	((shown_mib < 60)) && writes_mib m3 $((shown_mib - 2))
ok "while that node is away, the smallest counts" $?
writes_mib patient 24 &
writer=$!
wait_until 20 is_at_end '' && wait_until 20 status_says 1 'writers may wait for a node that is away' && ! process_ended $writer
ok "beyond that, a writer waits for the node, and status says so" $?
start 2
wait_until 30 process_ended $writer && wait $writer && umount "$W/patient" && empty 80 && wait_until 60 all_say ^healthy
ok "it then goes on, and the space comes back" $?

names() { rfs 1 df | grep "^n3: $1 is the fuller disk" && wait_until 20 status_says 1 "n3: .* of the disk of $1 is used"; }
leave() { fallocate -l $(($(df --output=avail -B1M "$1" | tail -n 1) - $2))M "$1/other"; } # dir MiB
leave "$W/hdd" 26 && names "chunk_dir $W/hdd" && rm "$W/hdd/other"
ok "df and status name a short chunk_dir" $?
# The large disk has the smaller share free, but the reserve takes more of the small one.
leave "$W/n3/data" 28 && leave "$W/hdd" 46 && names "data_dir $W/n3/data" &&
	rfs 1 df --json | jq -e '.disks == [.disks[0]] and .disks[0].fuller == "data_dir"' >/dev/null
ok "and a short data_dir" $?
rm "$W/hdd/other" "$W/n3/data/other" && leave "$W/n3/data" 12 && df_is_true 3 '' && ((promised_mib < 60))
ok "a chunk_dir does not count while its data_dir is full" $?

small_mib() { echo $(($(rfs 1 df --json | jq '.disks[0].data_dir_available_bytes') >> 20)); }
takes_small() { (($(small_mib) >= $1)); } # MiB
rm "$W/n3/data/other" && empty 80 && wait_until 30 has_settled '' && rfs 1 snapshot window default >/dev/null &&
	mkdir "$W/m1/small" && head -c 8M /dev/urandom | split -b 16K - "$W/m1/small/" &&
	sync "$W/m1/small/"* && sleep 1.1 && before_mib=$(small_mib) && rm -r "$W/m1/small" &&
	wait_until 10 takes_small $((before_mib + 6))
ok "small files in the default window count as room of data_dir" $?
