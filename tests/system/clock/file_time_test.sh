#!/usr/bin/env bash
# All hosts start a cluster with wrong clocks, which are corrected later. File
# times come back to the present, and the stamps of the log keep rising.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

needs_fuse
YEAR_NS=$((365 * 86400 * 10 ** 9))

start_wrong() { # offset in ns
	local n
	rm -f "$W/corrected"
	for n in 1 2 3; do
		prefix[$n]="env LD_PRELOAD=$B/skew.so SKEW_WALL_NS=$1"
		prefix[$n]+=" SKEW_WALL_UNTIL=$W/corrected"
	done
	start 1 2 3
	wait_until 60 serving
}
says() { "$B/raftfs" -c "$W/n1/raftfs.conf" status | grep -q "$1"; }
put() { echo x | rfs 1 put - /f; }
dates_now() { # PATH command...: the command gives the file the present time
	local before=$EPOCHSECONDS ns
	"${@:2}" || return 1
	ns=$(rfs 1 stat --json "$1" | grep -oP '"mtime_ns": *\K[0-9]+') &&
		((ns / 10 ** 9 >= before - 5 && ns / 10 ** 9 <= EPOCHSECONDS + 5))
}

world 3
start_wrong $((-20 * YEAR_NS))
expect_fault DATE_GUESSED ''
wait_until 10 says "the date, .* is a guess"
ok "status calls a date long before this release a guess" $?
touch "$W/corrected"
wait_until 20 dates_now /f put
ok "they step forward when the clocks are corrected" $?

stop 1 2 3
start 1 2
wait_until 60 serving && wait_until 20 dates_now /f put
ok "a cold start of two nodes does not add that step again" $?

stop 1 2
start_wrong $((10 * YEAR_NS))
expect_fault FILE_TIME_WRONG ''
wait_until 10 says "file times are .* ahead"
ok "status reports file times in the future" $?
touch "$W/corrected"
wait_until 20 dates_now /f put
ok "they step back when the clocks are corrected" $?
wait_until 20 says "^healthy.*file time [-+][0-9]\."
ok "status is healthy and shows the distance" $?
"$B/raftfs" -c "$W/n1/raftfs.conf" log --json | grep -oP '"stamp_ns": *\K[0-9]+' >"$W/stamps" &&
	sort -cnu "$W/stamps"
ok "the stamps of the log rise" $?

mkdir "$W/mnt"
mounts+=("$W/mnt")
"$MOUNT" -o commit=5 "$W/n2/run/files.sock" "$W/mnt" &&
	dates_now /held50 touch "$W"/mnt/held{1..50}
ok "a mount that dates changes itself uses the present too" $?
umount "$W/mnt"
