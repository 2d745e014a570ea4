#!/usr/bin/env bash
# A node, its follower and a single host steer their clocks, and have no battery clock.
# After a power cut their server is late, or counts from 1970.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/single.sh
. tests/system/clock/single.sh
# shellcheck source=tests/system/clock/simulated.sh
. tests/system/clock/simulated.sh

UTC_S=1000
DAY_S=86400
start_s=([1]=$UTC_S [2]=$UTC_S [3]=$UTC_S)
STEERS='servers = "10.77.7.2" discipline_system_clock = true step_limit = 1 max_change = 1h'

set_server() { echo "{\"offset\": $1}" >"$W/next" && mv "$W/next" "$W/server.json"; } # seconds
is_near() { # N seconds: up to 100 s behind that
	kernel "$1" show | awk -v at="$2" '{ exit !($1 > at - 100 && $1 < at + 1) }'
}
is_near_utc() { is_near "$1" $UTC_S; }
is_right() { is_at "$1" $UTC_S '^0 '; }
has_saved() { awk 'NR == 2 { exit !($1 > 0) }' "$W/n$1/data/timesyncd/date"; }
saved_near() { # N seconds ahead: within an hour of that
	awk -v at=$((EPOCHSECONDS + $2)) 'NR == 2 { exit ($1 / 1e9 - at) ^ 2 > 3600 ^ 2 }' \
		"$W/n$1/data/timesyncd/date"
}
raises() { grep -c 'to the date that was saved' "$W/n$1/log"; }
new_file_s() { echo x | rfs 1 put - "/$1" && rfs 1 stat --json "/$1" | jq '.[0].mtime_ns / 1e9 | floor'; }
start_alone() { # N
	# shellcheck disable=SC2086 # several words
	"$ON" "$1" ${prefix[$1]} "$B/raftfs-timesyncd" --foreground \
		--config "$W/n$1/raftfs.conf" >>"$W/n$1/log" 2>&1 &
	supervisor_pid[$1]=$!
}
reboot_alone() { # N seconds by which its clock moves
	kill -KILL "${supervisor_pid[$1]}"
	wait "${supervisor_pid[$1]}" 2>/dev/null
	cat /proc/sys/kernel/random/uuid >"$W/boot$1"
	kernel "$1" step "$2"
	start_alone "$1"
}

world 3 1
install /dev/stdin "$W/in-boot" <<'EOF'
#!/bin/sh
mount --bind "$1" /proc/sys/kernel/random/boot_id && shift && exec "$@"
EOF
for n in 1 2 3; do
	cat /proc/sys/kernel/random/uuid >"$W/boot$n"
	prefix[$n]="unshare -m $W/in-boot $W/boot$n $(simulated $n)"
done
extra_conf="time_sync { reference = \"ntp\" $STEERS }
	client \"n3\" { allow = \"none\" $(cat "$W/n3/key.line") }"
node_conf 1 >"$W/n1/raftfs.conf"
sed '/^self\|_dir\|^key_file/s/n1\([/"]\)/n3\1/' "$W/n1/raftfs.conf" >"$W/n3/raftfs.conf"
single_conf 2 "$STEERS"
set_server $UTC_S
"$ON" 2 python3 tests/system/clock/ntp.py script 10.77.7.2 123 "$W/server.json" &
start 1
start_alone 2
start_alone 3
wait_until 60 for_each is_right 1 2 3 && wait_until 10 for_each has_saved 1 2 3 &&
	wait_until 30 serving 1 && old_s=$(new_file_s old)
ok "a node, a single host and a follower save the date" $?

for n in 1 2 3; do kernel $n step $((n % 2 ? 2 * DAY_S : -2 * DAY_S)); done
wait_until 40 for_each is_right 1 2 3
ok "each repairs a jump of its own clock beyond max_change" $?

stop 2
kernel 2 step $((-90 * DAY_S))
set_server $((3600 - EPOCHSECONDS))
start_alone 2
wait_until 20 shows 2 sources 'year before this release' && is_near 2 $((UTC_S - 90 * DAY_S))
ok "a server that counts from 1970 is refused, and a restart undoes no date -s" $?
set_date() { # seconds from UTC
	# shellcheck disable=SC2086 # several words
	"$ON" 2 ${prefix[2]} "$B/raftfs" -c "$W/n2/raftfs.conf" clock set \
		"$(date -ud @$((EPOCHSECONDS + UTC_S + $1 - 5)) +%FT%TZ)" &&
		is_near 2 $((UTC_S + $1)) && wait_until 10 saved_near 2 $((UTC_S + $1))
}
set_date $((400 * DAY_S)) && set_date $((-90 * DAY_S))
ok "without UTC, clock set steps a single host both ways, and the date is saved" $?
kernel 2 step $((90 * DAY_S))
wait_until 10 saved_near 2 $UTC_S

stop 1
cat /proc/sys/kernel/random/uuid >"$W/boot1"
kernel 1 step $((-90 * DAY_S))
reboot_alone 2 $((-90 * DAY_S))
reboot_alone 3 $((-90 * DAY_S))
start 1
wait_until 20 for_each is_near_utc 1 2 3
ok "after a boot without a date, each is raised to the saved one" $?
wait_until 30 serving 1 && (($(new_file_s new) >= old_s))
ok "a new file is not dated before an old one" $?

reboot_alone 3 $((7 * DAY_S))
wait_until 30 shows 3 tracking 'date is a guess' &&
	keeps_for 2 is_near 3 $((UTC_S + 7 * DAY_S))
ok "a follower with a battery clock is not set back to that date" $?

UTC_S=$((UTC_S - 30 * DAY_S))
set_server $UTC_S
# A reload ends the pause after refused answers.
kill -HUP "${supervisor_pid[1]}" "${supervisor_pid[2]}"
wait_until 60 for_each is_right 1 2 3
ok "UTC repairs a saved date that is wrong by more than max_change" $?
wait_until 10 saved_near 2 $UTC_S && reboot_alone 2 0 && wait_until 30 is_synced 2 &&
	[ "$(raises 2)" = 1 ]
ok "the saved date has gone back too" $?

echo damaged >"$W/n2/data/timesyncd/date.new"
stop 2
mv "$W/n2/data/timesyncd/date"{.new,}
start_alone 2
wait_until 30 is_synced 2 && grep -q 'is not a date file' "$W/n2/log" && wait_until 10 has_saved 2
ok "a damaged date file is reported and replaced" $?
