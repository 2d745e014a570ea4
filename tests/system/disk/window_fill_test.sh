#!/usr/bin/env bash
# The default window takes no room from writers: two small disks and a witness are filled and emptied ten times (V13).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/space.sh
. tests/system/lib/space.sh

needs_fuse
extra_conf='raft { segment = 8MiB } storage { reserve = 16MiB map = 1GiB }'
world 3
sed -i '/^node "n3" {/a role = "witness"' "$W"/n[123]/raftfs.conf
sized_disk "$W/n1/data" 200 && sized_disk "$W/n2/data" 150 && sized_disk "$W/n3/data" 80 || exit 1
start 1 2 3
wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$W/m" || exit 1

free_mib() { echo $(($(rfs 2 --json df | jq .free_bytes) >> 20)); }
disk_mib() { df -BM --output=avail "$W/n2/data" | tr -dc 0-9; }
write() { dd if=/dev/zero of="$W/m/d/$1" bs=1M count="$2" conv=fsync,notrunc status=none; } # name MiB
large() { write file "$room_mib"; }
overwritten() { write rest $((room_mib - 8)) && for _ in 1 2 3; do write image 4 && sleep 0.5 || return; done; }
small() {
	write rest $((room_mib - 10)) && head -c 1M /dev/zero | split -b 2K - "$W/m/d/x" && sync "$W/m/d"
}
shows_room() { (($(free_mib) >= room_mib)); }
# The pause puts the full tree into a moment. A removal takes effect in the background, also without a window.
fill_and_empty() { mkdir "$W/m/d" && "$1" && sleep 0.6 && rm -r "$W/m/d" && wait_until 20 shows_room; }

# All that the smaller disk takes, but for two segments that the log may add.
wait_until 20 test -e "$W/n2/data/raftd/wal/spare" || exit 1
room_mib=$(($(disk_mib) - 16 - 8 - LESS_MIB))
start_mib=$(disk_mib)
is_empty_again() { (($(disk_mib) >= start_mib - LESS_MIB)); }
fill_and_empty large && wait_until 30 is_empty_again
ok "without a window, the disks take $room_mib MiB" $?

wait_until 30 rfs 1 snapshot window default >/dev/null || exit 1
for kind in large small overwritten large large small overwritten large small large; do
	fill_and_empty "$kind" || break
	echo "# $kind: done after $SECONDS s"
	rounds=$((${rounds:-0} + 1))
done
[ "$rounds" = 10 ]
ok "with the default window, they take as much ten times in a row" $?
! grep 'disk full' "$W"/n[123]/log
ok "no disk has been full" $?

promised_mib=$(free_mib)
! dd if=/dev/zero of="$W/m/all" bs=1M count=1000 conv=fsync 2>"$W/dd" && grep -q 'No space' "$W/dd" &&
	(($(stat -c %s "$W/m/all") >> 20 >= promised_mib - LESS_MIB))
ok "a writer gets what df shows, $promised_mib MiB, and then ENOSPC" $?
