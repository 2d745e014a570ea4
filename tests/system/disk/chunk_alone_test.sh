#!/usr/bin/env bash
# The disk of chunk_dir dies on a single node, and a scrub is the first to notice. Its files are not lost.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/sickdisk.sh
. tests/system/lib/sickdisk.sh

empty_world 1
mkdir "$W/hdd" && mounts+=("$W/hdd")
truncate -s 300M "$W/n1/image" && PATH=$PATH:/usr/sbin mkfs.ext4 -q -b 4096 -m 0 "$W/n1/image" &&
	disk 1 mount "$W/hdd" errors=remount-ro,noinit_itable || exit 1
before_end() {
	disk 1 heal
	[ -n "${supervisor_pid[1]:-}" ] || adopt 1
}
head -c 5M /dev/urandom >"$W/large"
as_node 1 init --chunk-dir "$W/hdd" && on 1 put "$W/large" /kept && on 1 scrub >/dev/null || exit 1

free_kib() { on 1 --json df | jq '.free_bytes / 1024 | floor'; }
window_keeps() { (($(on 1 --json snapshot window | jq .bytes) >= $1 << 10)); } # KiB
shows_at_most() { (($(free_kib) <= $1)); } # KiB
mkdir "$W/small" && head -c 2M /dev/urandom | split -b 16K - "$W/small/" && on 1 put -r "$W/small" /small >/dev/null &&
	sleep 1.1 && before_kib=$(free_kib) && on 1 rm -r /small && wait_until 10 window_keeps 2048 &&
	wait_until 5 shows_at_most $((before_kib + 512))
ok "small files in the window are no free room of chunk_dir" $?

disk 1 die
refuses 'not every node has verified' on 1 scrub && ! grep -q '/kept\|restore or remove' "$W/out"
ok "the scrub fails, and calls no file lost" $?
wait_until 20 status_says 1 CHUNK_DISK_OUT && ! status_says 1 DATA_LOST
ok "status names the disk, and no loss" $?
refuses 'space' on 1 put "$W/large" /more && window_keeps 2048
ok "a write that fails for that disk costs the window nothing" $?
