#!/usr/bin/env bash
# A refused write fails its file, and a fast mount goes on (F50).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh

needs_fuse
world 1
far_admit
sed -i 's/squash = none/squash = all/' "$W/n1/raftfs.conf" "$W/far.conf"
mount -t tmpfs -o size=512m,mode=700 raftfs-test "$W/n1/data" || exit 1
mounts+=("$W/n1/data")
start 1
m=$W/m other=$W/other far=$W/far
mkdir "$far" && mounts+=("$far")
wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$m" fast &&
	mount_tree "$W/n1/run/files.sock" "$other" commit=0 && mkdir -m 777 "$other/d" && echo text >"$other/d/letter" &&
	(far_mount 1 -o fast "$far")
ok "a node and a remote client have fast mounts" $?

program() { timeout 100 python3 tests/system/mount/one_file.py "$@"; }
# A write-back in the background may meet the refusal before msync(2) does. The program then gets SIGBUS.
mapping_fails() { # error
	program map "$m/d/f" 600 >"$W/said"
	[ $? = 135 ] || grep -x "$1" "$W/said" || ! cat "$W/said"
}
goes_on() { [ "$(<"$1/d/letter")" = text ] && rm -rf "$1/d/f" && [ ! -e "$other/d/f" ]; } # mount

install -m 666 /dev/null "$other/d/f" && program refused "$far/d/f" chmod 600 "$other/d/f" && [ "$(<"$other/d/f")" = kept ] && goes_on "$far"
ok "a permission that has gone fails one file" $?

read -r blocks block_bytes < <(stat -f -c '%a %S' "$other")
fallocate -l $((blocks * block_bytes - (40 << 20))) "$W/n1/data/ballast"
has_recovered() { dd if=/dev/urandom of="$m/d/probe" bs=1M count=4 conv=fsync status=none && rm "$m/d/probe"; }
mapping_fails ENOSPC
ok "a mapping fills the cluster, and gets ENOSPC" $?
fails_as 1 'Input/output error' cat "$other/d/f" >/dev/null && fails_as 1 'Input/output error' cat "$far/d/f" >/dev/null &&
	fails_as 1 'through a mapping' rfs 1 cat /d/f >/dev/null && ! cp "$other/d/f" "$other/d/copy" 2>/dev/null &&
	fails_as '[12]' 'tar: f: ' tar -S -cf /dev/zero -C "$other/d" f
ok "no reader gets zeros for the lost pages" $?
fails_as 1 'raftfs: backup: d/f: not saved: data that a program wrote through a mapping' rfs 1 backup "$W/backup.tar" >/dev/null && tar -tf "$W/backup.tar" | grep -q d/letter
ok "a backup names the file, and saves the others" $?
program lose_index "$m/d/index" && cat "$other/d/index" >/dev/null
ok "a database's shared memory stays readable after such a loss" $?
truncate -r "$other/d/f" "$other/d/f" && cmp -i 590M:0 -n 1M "$far/d/f" /dev/zero
ok "a writer accepts the loss, and the holes are zeros again" $?
rm -f "$other/d/copy" && : >"$other/d/f" && truncate -s 1M "$other/d/f" && cmp -n 1M "$other/d/f" /dev/zero && goes_on "$m"
ok "the file can be emptied and removed" $?
wait_until 30 has_recovered 2>/dev/null &&
	fails_as 1 'No space left' dd if=/dev/urandom of="$m/d/f" bs=1M count=600 && goes_on "$m"
ok "the same holds for a stream" $?
