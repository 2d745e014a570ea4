#!/usr/bin/env bash
# One data node loses its data_dir, and the other one its chunk_dir. The old chunks are the last copy.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/sickdisk.sh
. tests/system/lib/sickdisk.sh

before_end() {
	disk 2 heal
	for n in 1 2 3; do [ -n "${supervisor_pid[$n]:-}" ] || adopt $n; done
}
stop_node() { local pid=${supervisor_pid[$1]}; stop "$1"; wait_until 30 process_ended "$pid"; } # N; it is no child
join_as() { as_node "$1" join "${@:2}" 10.77.7.2 "$(on 2 invite -q)"; } # N options...
is_idle() { cp "$W/hdd2/label" "$W/label" && sleep 7 && cmp "$W/hdd2/label" "$W/label"; }
reads() { on 1 -t 2 cat /large | cmp - "$W/large"; }
has_expired() { # the range with the ids of /large, which n1 has written
	local name
	name=$(find "$W/hdd1/chunks" -name '*.chunk' -printf '%f\n' | head -n 1)
	awk -v id=$((16#${name%.chunk})) '/expire-grant/ && $NF <= id && id < $NF + 1024 { found = 1 }
		END { exit !found }' "$W/entries"
}
has_three_chunks() { [ "$(find "$W/hdd1" -name '*.chunk' | wc -l)" = 3 ]; }
rescue_says() { on 2 members rescue 2>&1 | grep "$1"; }

empty_world 3
mkdir "$W/hdd1" "$W/hdd2" "$W/spare"
mounts+=("$W/hdd2")
head -c 3M /dev/urandom >"$W/large"
truncate -s 300M "$W/n2/image" && PATH=$PATH:/usr/sbin mkfs.ext4 -q -b 4096 -m 0 "$W/n2/image" &&
	disk 2 mount "$W/hdd2" errors=remount-ro,noinit_itable && as_node 2 init --chunk-dir "$W/hdd2" &&
	join_as 1 --chunk-dir "$W/hdd1" && join_as 3 --witness && on 1 put "$W/large" /gone &&
	wait_until 10 has_three_chunks && find "$W/hdd1" -name '*.chunk' >"$W/gone" && on 1 put "$W/large" /large &&
	wait_until 10 status_says 2 '^healthy.* 0 B held' || exit 1

wait_until 10 is_idle
ok "an idle disk is not written, so it can sleep" $?
disk 2 die
crash 1
rm -rf "$W/n1/data"
xargs rm <"$W/gone"
wait_until 5 status_says 2 "chunk_dir $W/hdd2 has failed"
ok "its death is noticed once the other data node is away" $?
refuses 'too few sound copies.*start or repair' on 1 join --replace --chunk-dir "$W/spare" 10.77.7.2 "$(on 2 invite -q)"
ok "so a replacement that leaves the chunks behind is refused" $?
stop_node 3 && wait_until 10 rescue_says 'all large data: .*has failed'
ok "a rescue names the disk that is out" $?

stop_node 2 && umount "$W/hdd2" && touch "$W/hdd2/accept-disk" && start 2 3 && wait_until 20 serving 2 &&
	record_log 2 && join_as 1 --replace && grep -q 'n1 lacks 3 chunks.*keep any old data' "$W/said1"
ok "with its chunks it needs no force, and warns of the missing data" $?

wait_until 10 reads
ok "the old chunks bring the data back" $?
wait_until 30 has_expired
ok "the chunk ids of the removed node expire" $?
