#!/usr/bin/env bash
# Scheduled backups and snapshots: retention, bad targets, faults, and the clients
# in a backup.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

needs_fuse
empty_world 5
disk=$W/disk
mkdir "$disk" "$W/m"
mount -t tmpfs -o size=4m disk "$disk" || exit 1
mounts+=("$disk" "$W/m")
as_node 1 init && as_node 2 join 10.77.7.1 "$(token_in "$W/said1")" &&
	as_node 3 join 10.77.7.1 "$(token_in "$W/said2")" || exit 1
"$B/raftfs-mount" "$W/n1/run/files.sock" "$W/m" || exit 1

quiet() { on "$@" >"$W/out" 2>&1 || { cat "$W/out" && return 1; }; } # N args...
shows() { on "$1" "${@:3}" | grep -q -- "$2"; }                      # N text args...
backs_up() { for _ in $(seq "$1"); do quiet 1 backup schedule run || return 1; done; } # count
has() { [ "$(find "$disk" -name '0*.tar' -printf '%f\n' | sort | sed -E 's/^0*([0-9]+)-.*-(.).*/\1\2/' | xargs)" = "$1" ]; }

# A survey gives up on a daemon after 2 s.
pause 1 storaged || exit 2
(sleep 4 && resume 1) &
quiet 1 -t 2min backup schedule run --if-due &
on 1 -t 2min snapshot run && wait $!
ok "the timers' commands wait for a busy storaged" $?
wait_until 30 on 1 ls / || exit 1

# --- backups
echo precious >"$W/m/file"
on 4 join 10.77.7.1 "$(on 1 client add -q web '/a b,c' --read-only --squash all --anon-uid 7)" >/dev/null &&
	quiet 1 client add late /late || exit 1
shows 2 ' used, [0-9]* clients\?, no backup' status && quiet 1 backup schedule run --if-due &&
	refuses 'root disk' on 1 backup schedule / && refuses 'raftfs mount' on 1 backup schedule "$W/m" &&
	refuses 'not a valid' on 1 backup schedule --keep 0 "$disk" && refuses 'no schedule' on 1 backup schedule run
ok "without a schedule nothing is due, and bad targets are refused" $?
quiet 1 backup schedule --keep 2 --every 100000h "$disk" && quiet 2 backup schedule run --if-due && has '' &&
	quiet 1 backup schedule run --if-due && quiet 1 backup schedule run --if-due && has 1f
ok "only the named node makes a backup, once in an interval" $?
wait_until 10 shows 3 'last backup [0-9]* s ago' status && shows 3 '^raftfs_backup_age_seconds.* [0-9]' metrics
ok "another node knows its age" $?
mkfifo "$W/pipe"
timeout 600 "$BESIDE" "$B/raftfs" -s "$W/n2/run/files.sock" backup "$W/pipe" 2>"$W/stalled" &
stalled=$!
wait_until 20 shows 3 '^running: *process [1-9][0-9]* on n2' backup status
ok "and shows a backup that runs" $?
echo mine >"$disk/mine.tar"
backs_up 2 && has '1f 2i 3f' && backs_up 1 && has '1f 2i 3f 4i' && [ -e "$disk/mine.tar" ]
ok "a full backup stays while a kept one needs it, and so does a second chain" $?
backs_up 1 && truncate -s -1 "$disk"/000005-* && backs_up 1 && has '3f 4i 5f 6f'
ok "a damaged backup is not continued, and displaces no good one" $?
expect_fault BACKUP_AT_RISK n1 1 2 3
head -c 5000000 /dev/urandom >"$W/m/large"
refuses 'No space' on 1 backup schedule run && has '3f 4i 5f 6f' && [ ! -e "$disk/next.tar.unfinished" ]
ok "a full disk fails the backup, and all earlier ones stay" $?
expect_fault BACKUP_FAILING n1 1 2 3
rm "$W/m/large"
mv "$disk/raftfs-backups" "$W/label" && refuses 'is the disk mounted' on 1 backup schedule run --if-due &&
	mv "$W/label" "$disk/raftfs-backups" && quiet 1 backup schedule run --if-due && has '3f 4i 5f 6f 7i' &&
	wait_until 10 shows 2 ^healthy status
ok "a directory without its label is left alone; the next good backup ends the fault" $?

# Writes the time 1 ns into the field with this tag (proto/schedules.h).
make_old() { # part tag
	python3 -c 'import os, sys; os.setxattr(sys.argv[1], sys.argv[2], bytes([int(sys.argv[3]), 1]) + bytes(7))' \
		"$W/m" "trusted.raftfs.schedule.$1" "$2"
}
quiet 1 backup schedule "$disk" && make_old backup-run 33
expect_fault BACKUP_FAILING n1 1 2 3
shows 2 "$disk" backup schedule show
ok "the schedule can be shown" $?
on 2 backup schedule "$disk" 2>&1 | grep 'n1 makes no more backups' >/dev/null
ok "a schedule on another node says which one it replaces" $?
quiet 2 backup schedule off

# --- restore
as_node 5 init && refuses 'another cluster' on 5 backup schedule "$disk" &&
	quiet 5 restore "$disk"/00000[67]-* && [ "$(on 5 cat /file)" = precious ] &&
	[ "$(on 5 client list --json | jq -c 'map(del(.state))')" = "$(on 1 client list --json | jq -c 'map(del(.state))')" ] &&
	shows 5 '^web  *joined' client list && shows 5 'no backup' status
ok "a restore brings the clients back, with keys and rights" $?

mkdir "$disk/other"
head -c 1000000 /dev/urandom >"$W/fragile"
quiet 5 backup schedule --keep 1 "$disk/other" && quiet 5 backup schedule run && quiet 5 put "$W/fragile" /fragile &&
	find "$W/n5" -path '*chunks*' -type f -size +900k -delete &&
	refuses 'in incomplete.tar' on 5 backup schedule run && [ -s "$disk/other/incomplete.tar" ] &&
	quiet 5 backup verify "$disk"/other/000001-*
ok "an incomplete backup is kept aside, and displaces no good one" $?

saves_or_spares_room() {
	quiet 5 backup schedule run || { grep -q 'a tenth' "$W/out"; return; }
	quiet 5 backup verify "$on_root"/000001-*
}
on_root=$(mktemp -d /raftfs-test.XXXXXX) && refuses 'root disk' on 5 backup schedule "$on_root" &&
	quiet 5 rm /fragile && quiet 5 backup schedule --root-disk "$on_root" &&
	saves_or_spares_room
ok "--root-disk allows a directory there, while it has room" $?
rm -rf "$on_root"

expect_fault BACKUP_STALLED n2 1 2 3
has_none_running() { [ "$(on 3 backup status --json | jq -c .running)" = '[]' ]; }
kill "$stalled" && ! wait "$stalled" && wait_until 20 has_none_running
ok "the stalled backup ends with its process" $?

# --- snapshots
name_of() { python3 -c 'import sys, zlib; print("%s-%08x" % (sys.argv[1], zlib.crc32(sys.argv[1].encode())))' "$1"; }
create() { # name: as a program can
	python3 - "$B/libraftfs.so" "$W/n2/raftfs.conf" "$1" <<-EOF
		import ctypes, sys
		lib, fs = ctypes.CDLL(sys.argv[1]), ctypes.c_void_p()
		sys.exit(lib.raftfs_open(sys.argv[2].encode(), ctypes.byref(fs)) or
		         lib.raftfs_snapshot_create(fs, sys.argv[3].encode()))
	EOF
}
names() { on 2 snapshot list --json | jq -r '.[].name'; }
refuses 'expected hourly=N' on 1 snapshot schedule hourly=-1 &&
	refuses 'choose another' on 1 snapshot create "$(name_of daily-2020-01-01T00Z)" &&
	quiet 1 snapshot create daily-2020-01-01T00Z-00000000 && quiet 1 snapshot schedule hourly=1 daily=3
ok "snapshots are scheduled, and their names are reserved" $?
make_old snapshot-run 81
expect_fault SNAPSHOTS_OVERDUE '' 1 2 3
quiet 1 snapshot schedule hourly=0 daily=0 weekly=2
status=0
# Earlier releases wrote T00Z. During an upgrade, a week can get both names.
for day in 2020-01-06T00Z 2020-01-13T00Z 2020-01-13-000000 2200-01-06-000000; do
	create "$(name_of "weekly-$day")" || status=1
done
umount "$W/m"
crash 1
[ "$(on 2 snapshot run --dry-run | grep -oE '^would [a-z]+' | xargs)" = "would create would remove" ]
ok "a dry run names the snapshot that is due, and the expired one" $?
on 2 snapshot run >"$W/run2" &
on 3 snapshot run >"$W/run3" && wait $! && [ $status = 0 ] && [ "$(cat "$W"/run[23] | grep -c ^created)" = 1 ] &&
	[ "$(names | grep -oE '^.{17}' | xargs)" = "daily-2020-01-01T weekly-2020-01-13 weekly-2020-01-13 weekly-2200-01-06 weekly-$(date -u -d "$(($(date -u +%u) - 1)) days ago" +%F)" ]
ok "with a node down, two others make one snapshot, and remove only the expired one" $?
old_month() { create "$(name_of "monthly-$1-01T00Z")"; }
for_each old_month 2020-01 2020-02 "$(date -u +%Y-%m)" && shows 2 'weekly=0 monthly=2 yearly=1$' snapshot schedule weekly=0 monthly=2 yearly=1 &&
	quiet 2 snapshot run && [ "$(names | grep -oE '^(month|year)ly.{11}' | xargs)" = \
	"monthly-2020-02-01 $(date -u '+monthly-%Y-%m-01 yearly-%Y-01-01')" ] && shows 2 '^off$' snapshot schedule off
ok "monthly and yearly snapshots are made and expire; an earlier release's name counts for its period" $?

# --- a new cluster with the key and the address of the first node
stop 2 3
find "$W/n1" -mindepth 1 -maxdepth 1 -type d -exec rm -r {} +
sed -i /^founded/d "$W/n1/raftfs.conf"
start 1
wait_until 10 shows 1 ^healthy status && refuses . on 4 -t 1s ls / && quiet 1 restore "$disk"/00000[67]-* && quiet 4 ls /
ok "a restored client is served without a new token" $?
echo later | on 1 put - /file && quiet 1 backup schedule "$disk" && backs_up 1 &&
	quiet 5 restore --into /again "$disk" && [ "$(on 5 cat /again/file)" = later ]
ok "and this cluster of the same name continues the backups" $?
