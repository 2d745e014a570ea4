#!/usr/bin/env bash
# Files, the log, snapshots, --at, watch events and backups tell one time, while
# the stamps are 12 s behind it and the oscillators drift. The same with a
# reference, and after a cold start a day ahead was corrected.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

S=1000000000 STEP=100000000
field() { tr -d ' \n' | grep -oP "\"$1\":\\K-?[0-9]+" | tail -n 1; }
as_time() { date -u -d "@${1:0:-9}.${1: -9}" +%FT%T.%NZ; }
now_ns() { date +%s%N; }
ctime_of() { rfs 1 --json stat "$1" | field ctime_ns; }
put() { echo "$2" | rfs 1 put - "$1"; }
entry() { rfs "$1" --json log "${@:3}" | grep -F "put \\\"$2\\\""; } # N name
at() { rfs 2 cat --at "$(as_time "$1")" "$2" 2>"$W/said"; }
shows() { [ "$(at "$1" "$2")" = "$3" ] && grep -q "$4" "$W/said"; }
is_past() { (($(now_ns) > $1)); }
is_on_time() { # offset in ns
	local before ns
	before=$(now_ns)
	put /probe x && ns=$(($(ctime_of /probe) - $1)) &&
		((ns > before - S / 4 && ns < $(now_ns) + S / 4))
}
start_with() { # offset of the wall clocks in ns
	local n
	rm -f "$W/corrected"
	for n in 1 2 3; do
		prefix[$n]="env LD_PRELOAD=$B/skew.so SKEW_RAW_PPM=$((n * 20))"
		prefix[$n]+=" SKEW_WALL_NS=$1 SKEW_WALL_UNTIL=$W/corrected"
	done
	start 1 2 3
	wait_until 60 serving
}

# A time by date(1), well between two writes, shows the first.
finds_between() { # name
	local between
	put "/$1" good && wait_until 10 is_past $(($(now_ns) + S / 2)) || return
	between=$(now_ns)
	wait_until 10 is_past $((between + S / 2)) && put "/$1" ruined &&
		shows "$between" "/$1" good ': exact; '
}
# A checkpoint may take the entry out of the log, so each attempt writes again.
agree() { # name
	local ns
	finds_between "$1" && ns=$(ctime_of "/$1") &&
		wait_until 10 is_past $((ns + S / 2)) || return
	[ "$(entry 3 "$1" | field ts_ns)" = "$ns" ] &&
		entry 3 "$1" --since "$(as_time "$ns")" --until "$(as_time "$ns")" &&
		shows $((ns / STEP * STEP + STEP)) "/$1" ruined ': exact; ' &&
		shows $((ns - 1)) "/$1" good ': exact; ' &&
		shows "$ns" "/$1" good 'lacks the changes of the last 1 ns'
}

world 3
start_with $((-12 * S))
rfs 1 snapshot window 2d --step 100ms && put /early before
ok "a cluster starts with a window, 12 s behind" $?
early=$(ctime_of /early)
touch "$W/corrected"
wait_until 30 is_on_time 0
ok "cluster time steps to the wall clocks" $?
wait_until 30 finds_between f
ok "--at takes the time of date(1)" $?
tells_bound() { rfs "$1" ls --at now 2>&1 | grep '[mun]s of its reference'; }
wait_until 60 for_each tells_bound 1 2 3
ok "each node states the distance from the wall clocks" $?
wait_until 30 agree f
ok "a file, its log entry and --at agree to the nanosecond" $?
(($(ctime_of /f) - $(entry 1 f | field stamp_ns) > 11 * S)) &&
	[ "$(entry 1 early | field ts_ns)" = "$early" ]
ok "each entry has the shift of its own time, and its stamp beside" $?
after=$(rfs 1 --json log | python3 -c '
import json, sys
rows = [json.loads(line) for line in sys.stdin]
print(next(r["ts_ns"] for r in rows if r["ts_ns"] - r["stamp_ns"] > 11e9))')
shows $((after - 1)) /early before 'stepped over this time' && ! grep exact "$W/said"
ok "a time that was skipped is not called exact" $?
rfs 3 log --since -10min | grep -q 'put "f"' && omits 'put "' rfs 3 log --since now &&
	[ "$(rfs 3 cat --at now /f)" = ruined ]
ok "relative times count from cluster time" $?

index=$(entry 1 f | field index)
"$BESIDE" "$B/raftfs" -s "$W/n2/run/files.sock" --json watch --since $((index - 1)) / >"$W/events" &
watcher=$!
wait_until 30 grep -q "\"time_ns\": *$(ctime_of /f)" "$W/events"
ok "a watch event has the time of its file" $?
kill "$watcher" && wait "$watcher"
listed=$(rfs 1 --json snapshot create one | field time_ns)
put /later x && ((listed > $(ctime_of /f) && listed < $(ctime_of /later))) &&
	shows "$listed" /f ruined '^at '
ok "a snapshot lists a time between those of files, which finds it" $?
rfs 3 backup "$W/full" >"$W/backup" 2>&1 &&
	dated=$(date -d "$(grep -oP 'of \K[-0-9]+ [:0-9]+ UTC' "$W/backup")" +%s) &&
	((dated >= $(ctime_of /later) / S))
ok "a backup is not older than its files" $?

# The log of a restarted node begins half as many entries before its checkpoint.
echo 'raft { snapshot_after_entries = 40 }' >>"$W/n3/raftfs.conf"
is_compacted() { rfs 3 log 2>&1 >/dev/null | grep -q "no longer in the log"; }
dates_last() { [ "$(entry 3 last | field ts_ns)" = "$last" ]; }
restart_3() { stop 3 && start 3 && wait_until 60 serving 3 && is_compacted; }
logs_last() { put /last x && last=$(ctime_of /last) && wait_until 5 dates_last; }
wait_until 60 restart_3 && wait_until 60 logs_last && pause 3 storaged && dates_last
ok "a compacted log has these times too, also without storaged" $?
resume 3
sed -i '$d' "$W/n3/raftfs.conf"

stop 1 2 3
start_with $((86400 * S))
wait_until 30 is_on_time $((86400 * S)) && put /ahead tomorrow &&
	rfs 1 backup --since "$W/full" "$W/ahead" >/dev/null 2>&1
ok "the cluster starts a day ahead" $?
ahead=$(($(ctime_of /ahead) / STEP * STEP + STEP))
wait_until 30 shows "$ahead" /ahead tomorrow '^at '
ok "the window has that time" $?
stop 1 2 3
start_with 0
wait_until 60 is_on_time 0 && wait_until 30 agree g
ok "the window works after that was corrected" $?
shows "$ahead" /ahead tomorrow 'set back' && shows "$listed" /f ruined '^at '
ok "times from before still find their trees" $?
rfs 1 backup --since "$W/ahead" "$W/after" >/dev/null 2>&1
ok "an incremental backup continues one with a later date" $?

stop 1 2 3
serve() { echo "{$1}" >"$W/script.new" && mv "$W/script.new" "$W/script"; }
serve ''
"$ON" 3 python3 tests/system/clock/ntp.py script 10.77.7.3 123 "$W/script" &
server=$!
before_end() { finish $server; }
for n in 1 2 3; do
	printf 'time_sync {\nreference = "ntp"\nservers = "10.77.7.3"\n}\n' >>"$W/n$n/raftfs.conf"
done
start_with $((-12 * S))
wait_until 60 is_on_time 0 && wait_until 30 agree h &&
	[ "$(rfs 3 cat --at now /h)" = ruined ] && rfs 3 log --since -10min | grep -q 'put "h"'
ok "all agree with an NTP server, whatever the hosts' clocks say" $?

# At 500 ppm, cluster time needs an hour to follow. A bound under 2 s would be
# false for the first 1000 s.
serve '"offset": -2.5'
is_in_doubt() {
	rfs "$1" ls --at now 2>&1 >/dev/null |
		grep -P ': may be off by .* within [2-9]\.\d+ s of its reference'
}
wait_until 60 for_each is_in_doubt 1 2 3
ok "after the server stepped back, no time is exact and the bound covers the step" $?
