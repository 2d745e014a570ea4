#!/usr/bin/env bash
# The date of a mesh of five hosts with simulated clocks. Two boot eight hours ahead, and two right
# ones come late. Hosts 1 to 4 steer their clocks.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/simulated.sh
. tests/system/clock/simulated.sh

RIGHT_S=100000
WRONG_S=$((RIGHT_S + 8 * 3600))
start_s=([1]=$WRONG_S [2]=$WRONG_S [3]=$RIGHT_S [4]=$RIGHT_S [5]=$RIGHT_S)

start_alone() { # N...
	local n
	for n; do
		# shellcheck disable=SC2046 # several words
		"$ON" "$n" $(simulated "$n") "$B/raftfs-timesyncd" --foreground \
			--config "$W/n$n/raftfs.conf" >>"$W/n$n/log" 2>&1 &
		supervisor_pid[$n]=$!
	done
}
restart_alone() { # N
	kill -KILL "${supervisor_pid[$1]}"
	wait "${supervisor_pid[$1]}" 2>/dev/null
	start_alone "$1"
}
on_host() { # N command...
	# shellcheck disable=SC2046 # several words
	"$ON" "$1" $(simulated "$1") "${@:2}"
}
cli() { on_host "$1" "$B/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}" 2>&1; }             # N arguments...
metric() { cli "$1" metrics | awk -v name="raftfs_clock_$2" '$1 ~ "^" name "({|$)" { print $NF }'; } # N name
disruptions_of() { cli "$1" clock tracking | awk '$1 == "disruptions" { print $2 }'; } # N
# The page of each host is so many seconds ahead of the real clock.
pages_at() { # seconds N...
	local n
	for n in "${@:2}"; do
		cli "$n" clock tracking | grep -Eq "quality +${quality:-SYNCED}" &&
			kernel "$n" show | awk -v at="$1" -v lead="$(metric "$n" host_offset_seconds)" \
				'{ good = ($1 - lead - at) ^ 2 < 4 } END { exit !good }' || return 1
	done
}
clocks_at() { # seconds N...
	local n
	for n in "${@:2}"; do
		kernel "$n" show | awk -v at="$1" '{ good = ($1 - at) ^ 2 < 4 } END { exit !good }' || return 1
	done
}
all_at() { pages_at "$1" 1 2 3 4 5 && clocks_at "$1" 1 2 3 4; } # seconds
date_s() { on_host "$1" date -s "@$(($(date +%s) + $2))" >/dev/null; } # N seconds

extra_conf='time_sync { discipline_system_clock = true }'
world 5
extra_conf='' node_conf 5 >"$W/n5/raftfs.conf"

start_alone 1 2 3
quality=HOLDOVER wait_until 20 pages_at $WRONG_S 1 2 3
ok "three of five hosts begin at their median, which is a guess" $?
disruptions=$(disruptions_of 2) epoch=$(metric 2 epoch)
restart_alone 3
start_alone 4
quality=HOLDOVER wait_until 20 pages_at $WRONG_S 3 4 && clocks_at $RIGHT_S 3 4
ok "two against two change nothing, and set no clock" $?
start_alone 5
wait_until 20 all_at $RIGHT_S
ok "the last host makes a right majority, and all pages and steered clocks follow" $?
[ "$(disruptions_of 2)" -gt "$disruptions" ] && [ "$(metric 2 epoch)" != "$epoch" ]
ok "readers see another epoch and a disruption" $?

date_s 2 $((RIGHT_S - 20)) && date_s 3 $((RIGHT_S - 20)) && keeps_for 2 pages_at $RIGHT_S 1
ok "date -s on two hosts moves nothing" $?
date_s 5 $((RIGHT_S - 20)) && wait_until 30 all_at $((RIGHT_S - 20))
ok "date -s on a third takes the mesh back" $?

set_date() { cli "$1" clock set --yes "$(date -ud "@$(($(date +%s) + $2))" +%FT%TZ)" && wait_until 30 all_at "$2"; } # N seconds
set_date 4 $((RIGHT_S + 86400))
ok "raftfs clock set takes it forward" $?
set_date 1 $((RIGHT_S - 86400))
ok "and back" $?
kill -KILL "${supervisor_pid[1]}"
wait "${supervisor_pid[1]}" 2>/dev/null
cli 2 clock set --yes +1h && wait_until 30 pages_at $((RIGHT_S - 82800)) 2 3 4 5
ok "also just after the carrier has stopped" $?
start_alone 1
restart_alone 5
wait_until 30 all_at $((RIGHT_S - 82800))
ok "the date outlives the carrier" $?
clocks_at $((RIGHT_S - 20)) 5
ok "the host that does not steer keeps its clock" $?
