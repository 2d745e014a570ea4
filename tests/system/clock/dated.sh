# The dates of files, in a cluster of hosts with simulated clocks.
# shellcheck shell=bash disable=SC2154 # variables of lib.sh and simulated.sh
# shellcheck source=tests/system/clock/single.sh
. tests/system/clock/single.sh
# shellcheck source=tests/system/clock/simulated.sh
. tests/system/clock/simulated.sh

# All times are seconds ahead of the real clock.
date_at() { date -ud "@$((${EPOCHREALTIME/[.,]/} / 1000000 + $1)).${EPOCHREALTIME#*[.,]}" +%FT%T.%NZ; }
dates_files() { # N seconds: a new file gets that date
	local before=$EPOCHSECONDS ns
	echo x | rfs "$1" put - /f && ns=$(rfs "$1" stat --json /f | jq ".[0].mtime_ns") &&
		awk -v s="$ns" -v from="$((before + $2 - 2))" -v to="$((EPOCHSECONDS + $2 + 3))" \
			'BEGIN { exit !(s / 1e9 >= from && s / 1e9 <= to) }'
}
clock_is() { kernel "$2" show | awk -v at="$1" '{ exit !(($1 - at) ^ 2 < 4) }'; } # seconds N
clocks_are() { clock_is "$1" 1 && clock_is "$1" 2 && clock_is "$1" 3; }           # seconds

on_host() { # N arguments of raftfs
	# shellcheck disable=SC2046 # a prefix is several words
	"$BESIDE" $(simulated "$1") "$B/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}" >"$W/said" 2>&1 </dev/null
}
refuses() { # status pattern N arguments of clock set
	on_host "$3" clock set "${@:4}"
	[ $? = "$1" ] && grep -q -- "$2" "$W/said"
}

begin_dated() { # seconds
	local n
	world 3
	for n in 1 2 3; do
		start_s[$n]=$1
		prefix["$n"]=$(simulated $n)
	done
	start 1 2 3
	wait_until 60 serving
}

# Without its file of the date, timesyncd takes the clock for one that has just booted.
power_cut() { # seconds by which the clocks are then off
	local n
	stop 1 2 3
	for n in 1 2 3; do
		kernel $n step "$1"
		rm -f "$W/n$n/data/timesyncd/date"
	done
}
