#!/usr/bin/env bash
# The administrator sets the date of three nodes without servers, which steer their
# hosts' clocks: by the command, and by setting the clocks of two hosts.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/dated.sh
. tests/system/clock/dated.sh

DAY=86400
all_at() { clocks_are "$1" && dates_files 1 "$1"; } # seconds
answers() { script -qec "$BESIDE $B/raftfs -c $W/n1/raftfs.conf clock set $2" /dev/null <<<"$1" >"$W/said"; }

extra_conf='time_sync { discipline_system_clock = true }'
begin_dated 1000
make_leader 1
rfs 1 snapshot create before >/dev/null

refuses 2 "TIME is missing" 1 && refuses 2 "expected a time" 1 2027-02-30 &&
	refuses 2 "a year before this release" 1 2001-01-01 && refuses 2 "a year before" 1 -3650d &&
	refuses 2 "year 2100" 1 2207-01-01 && refuses 2 "quote it" 1 2027-03-01 14:30
ok "bad and absurd times are refused" $?
! answers n -20s && grep -q 'back by 20.* from .* to .*\[y/N\]' "$W/said" && all_at 1000
ok "a terminal is shown the change, and no changes nothing" $?
answers y -20s && wait_until 10 all_at 980
ok "after yes, files and all hosts are 20 s earlier" $?
on_host 2 clock set "$(date_at $((400 * DAY)))" && grep -q 'forward by' "$W/said" &&
	wait_until 10 all_at $((400 * DAY))
ok "a follower sets a date beyond max_change" $?
on_host 3 clock set --json "$(date_at 2000)" && jq -e '.result == "set" and .by_ns < -3e16' "$W/said" >/dev/null &&
	wait_until 10 all_at 2000
ok "another one takes it back" $?
on_host 1 log && [ "$(grep -c 'set cluster time' "$W/said")" = 3 ] && rfs 1 ls --at before / >/dev/null
ok "the log shows each setting once, and a snapshot stays" $?

kernel 2 step -40
sleep 3
kernel 3 step -45
wait_until 30 all_at 1960
ok "two clocks that are set one after the other move files and the third host" $?

stop 1 2 3
start 1 2 3
wait_until 60 serving && keeps_for 3 all_at 1960
ok "the date outlives a restart of all nodes" $?

stop 2 3
on_host 1 -t 2 clock set +1h
[ $? = 3 ] && grep -q majority "$W/said"
ok "a minority sets no date" $?
