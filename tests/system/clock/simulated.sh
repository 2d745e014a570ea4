# Hosts with a simulated clock (kerneltime.so), and without CAP_SYS_TIME.
# shellcheck shell=bash

# Seconds ahead of the real clock, for each host. The kernel stamps packets by the real
# clock; far from it, no such stamp is believed.
declare -A start_s

simulated() { # N
	echo "setpriv --bounding-set -sys_time --inh-caps -sys_time env LD_PRELOAD=$B/kerneltime.so" \
		"ASAN_OPTIONS=verify_asan_link_order=0" \
		"KERNELTIME_CLOCK=$W/clock$1 KERNELTIME_START_S=${start_s[$1]}"
}
kernel() { # N verb...
	# shellcheck disable=SC2046 # a prefix is several words
	"$ON" --same-network "$1" $(simulated "$1") python3 tests/system/clock/kernelclock.py "${@:2}"
}
is_at() { # N seconds: and the rest of the line of "show" matches a pattern
	kernel "$1" show | awk -v at="$2" -v rest="$3" \
		'{ good = ($1 - at) ^ 2 < 0.01 && $2 " " $3 ~ rest } END { exit !good }'
}
