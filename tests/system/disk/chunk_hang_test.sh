#!/usr/bin/env bash
# The disk of chunk_dir hangs on one of two data nodes. The witness stands in until it answers again.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/sickdisk.sh
. tests/system/lib/sickdisk.sh

empty_world 3
n1=10.77.7.1
mkdir "$W/hdd" && mounts+=("$W/hdd")
truncate -s 400M "$W/n2/image" && PATH=$PATH:/usr/sbin mkfs.ext4 -q -b 4096 -m 0 "$W/n2/image" &&
	disk 2 mount "$W/hdd" errors=remount-ro,noinit_itable || exit 1
before_end() {
	disk 2 heal
	for n in 1 2 3; do [ -n "${supervisor_pid[$n]:-}" ] || adopt $n; done
}
head -c 30M /dev/urandom >"$W/large"
soon() { timeout 20 "$BESIDE" "$B/raftfs" -c "$W/n2/raftfs.conf" "$@"; } # arguments, on n2
put_large() { on 1 put "$W/large" "/$1"; }                     # name
is_read() { soon cat "/$1" | cmp - "$W/large"; }               # name

as_node 1 init && as_node 2 join --chunk-dir "$W/hdd" $n1 "$(token_in "$W/said1")" &&
	as_node 3 join --witness $n1 "$(on 1 invite -q)" && put_large a || exit 1
disk 2 freeze 200
soon put "$W/large" /early && is_read early
ok "that node writes and reads new large data long before its disk is out" $?
for_each put_large b c d && keeps_for 10 soon put "$SELF" /small 2>/dev/null
ok "large writes go on, and small ones also on that node" $?
wait_until 60 status_says 1 'n2: the disk of chunk_dir .* has not answered'
ok "status names the disk" $?
for_each is_read a b c d && soon put "$W/large" /e && is_read e
ok "the node then reads and writes large data through the others" $?
disk 2 heal
wait_until 60 on 1 status >/dev/null
ok "a disk that answers again is refilled" $?

# The last copy is on a disk that is out.
mv "$W/hdd/chunks" "$W/hdd/away" && wait_until 20 status_says 1 'n2: .* its directory "chunks" is gone'
ok "a disk without its chunks is out" $?
find "$W/n1/data/storaged/chunks" -name '*.chunk' -delete
is_unreadable() { # N
	fails_as '[13]' 'timed out|cannot be transferred|storage I/O failed' on "$1" -t 1 cat /a >/dev/null
}
none_lost() { ! status_says 1 DATA_LOST; }
for_each is_unreadable 1 2 3 && keeps_for 2 none_lost
ok "a disk that is out is no evidence of a loss" $?
