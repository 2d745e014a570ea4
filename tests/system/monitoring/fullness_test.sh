#!/usr/bin/env bash
# A disk that fills, and the use of quotas and volumes: in status, metrics and the page's data.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

DISK=$W/n2/data
get() { in_node "$1" curl -fsS --noproxy '*' -m 60 "http://127.0.0.1:7103/$2"; } # N document
has_series() { get "$1" metrics | grep -x "raftfs_$2"; }                          # N pattern
page_has() { get 1 page.json | jq -e "$1"; }
on_disk() { df -B1 --output="$1" "$DISK" | tail -n 1; }
# tmpfs changes its limits at once. The reserve is 8 MiB, and so 8 inodes.
use_bytes() { mount -o "remount,size=$((($(on_disk used) + (8 << 20)) * 100 / $1))" "$DISK"; } # percent
use_inodes() { mount -o "remount,nr_inodes=$((($(on_disk iused) + 8) * 100 / $1))" "$DISK"; }  # percent
has_no_notice() { status_says 1 ^healthy && ! grep 'n2: .* % of its' "$W/status.1"; }

extra_conf='storage { reserve = 8MiB } raft { segment = 8MiB } metrics { interval = 1s }'
world 2
mounts=("$DISK")
mount -t tmpfs -o size=1G,nr_inodes=10000 none "$DISK" && fallocate -l 300M "$DISK/other" &&
	touch "$DISK"/other{1..1000} || exit
start 1 2
wait_until 30 serving && wait_until 30 has_no_notice || exit

use_bytes 80 && wait_until 30 has_no_notice && grep -qE ' used, .*, no backup, [0-9.]+ MiB free;' "$W/status.1"
ok "at 80 % there is no notice, and the line has the free space of the fullest node" $?
use_bytes 90
expect_fault DISK_FILLING n2
wait_until 30 rfs 1 status && wait_until 30 status_says 1 'n2: .* of its disk .*days left unknown' &&
	! has_series 2 'disk_left_seconds.*'
ok "the cluster is healthy, and a new node makes no forecast" $?
use_bytes 50 && use_inodes 90 && wait_until 30 status_says 1 'n2: .* of its inodes' &&
	use_inodes 10 && wait_until 30 has_no_notice
ok "inodes count too, and the notice ends with a larger disk" $?

# 10 % are left, and 10 % have come in six days.
stop 2
use_bytes 90
python3 tests/system/monitoring/growth.py "$DISK" 6 $(($(on_disk used) - $(on_disk size) / 10))
start 2
wait_until 30 status_says 1 'n2: .*about [3-9] days left at the growth of the last 6 d' &&
	wait_until 30 has_series 2 'disk_left_seconds{node="n2"} [2-8][0-9]\{5\}'
ok "samples from before a restart give the days left" $?
has_two_samples() { [ "$(stat -c %s "$DISK/storaged/growth")" = 56 ]; }
wait_until 30 has_two_samples && stop 2 && start 2 && wait_until 30 status_says 2 'n2: .*of the last 6 d'
ok "the node adds a sample, and reads its own file" $?
stop 2
printf x | dd of="$DISK/storaged/growth" bs=1 seek=17 conv=notrunc status=none
start 2
wait_until 30 status_says 1 'n2: .*days left unknown'
ok "damaged samples give none" $?

volumes() { RAFTFS_SOCKET=$W/n1/run/files.sock "$B/tests/system/programs/volumes" "$@"; }
use_bytes 30 && wait_until 30 serving &&
	wait_until 30 volumes create private-db bytes=100000 && wait_until 30 volumes create private-scratch &&
	head -c 90000 /dev/urandom | rfs 1 put - /volumes/private-db/data/private-file &&
	rfs 1 mkdir /private-dir && rfs 1 quota set /private-dir files=10 && rfs 1 quota set user=games bytes=5000 &&
	rfs 1 snapshot create private-snapshot >/dev/null || exit
ino=$(rfs 1 quota list --json /volumes/private-db/data | jq '.[0].ino')
is_served() { wait_until 10 has_series 1 "${1/\{/\{node=\"n1\"}"; }
for_each is_served "quota_used_bytes{,kind=\"volume\",id=\"$ino\"} 90000" 'volumes{} 2' 'snapshots{} 1' \
	'quotas_nearly_full{,kind="volume"} 1' 'quota_limit_files{,kind="directory",id="[0-9]*"} 10' \
	"quota_limit_bytes{,kind=\"user\",id=\"$(id -u games)\"} 5000"
ok "volumes, directories and users have metrics" $?

mkdir "$W/my private backups" && rfs 1 backup schedule --root-disk "$W/my private backups" >/dev/null 2>&1 &&
	rm -r "$W/my private backups" && fails_as 1 'private backups' rfs 1 backup schedule run &&
	wait_until 30 status_says 1 'private backups failed' &&
	wait_until 30 page_has '.tree.volumes == 2 and any(.history[]; .code == "BACKUP_FAILING")' &&
	{ get 1 page.json && get 1 metrics; } >"$W/public" && ! grep -E "private|games|$W" "$W/public"
ok "without a login, no file, volume, snapshot, user or backup directory is named" $?

rfs 1 snapshot schedule monthly=2 yearly=1 >/dev/null 2>&1 &&
	wait_until 30 page_has '.schedules | .monthly == 2 and .yearly == 1'
ok "the page has all periods of the schedule" $?
sizes_agree() { page_has ".nodes[1].storage.disk.size_bytes / $(rfs 1 df --json | jq .total_bytes) - 1 | fabs < 0.01"; }
wait_until 30 sizes_agree
ok "the page and df give the fuller disk one size" $?
