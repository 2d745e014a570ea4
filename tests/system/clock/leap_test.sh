#!/usr/bin/env bash
# A leap second at the end of next year. A chronyd (-x: it touches no clock) gets that day
# from the shim and a mock, and the leap from the mock. Node 1 follows it; node 2 cannot
# reach it and follows node 1. Then the kernel announces the leap.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

# Installing chrony would replace whatever keeps a real machine's clock.
if ! command -v chronyd >/dev/null && [ -d /run/systemd/system ]; then
	skip "$TEST" "needs chrony, and will not replace this machine's time"
	exit 0
fi
sh tests/runner/deps.sh chrony || exit 1
NTP=tests/system/clock/ntp.py
MIDNIGHT=$(date -ud "$(($(date +%Y) + 2))-01-01" +%s)

extra_conf='time_sync {
	reference = "ntp"
	servers = "10.77.7.3"
	min_peers = 2
	serve_ntp = 123
}'
world 3 2
cut 2 3
in_background() { # N command...
	"$ON" "$1" "${@:2}" >>"$W/n$1/log" 2>&1 &
}
announces() { # N leap
	in_node 1 python3 "$NTP" query "10.77.7.$1" | grep -q "^$2 "
}

# Midnight comes at a set time, whatever the load: a host that is too slow for it
# skips this part.
offset=$((MIDNIGHT - 30 - $(date +%s)))
echo "{\"offset\": $offset, \"leap\": 1, \"midnight\": $MIDNIGHT}" >"$W/script"
left() { echo $((MIDNIGHT - offset - $(date +%s))); }
in_background 3 python3 "$NTP" script 10.77.7.3 1123 "$W/script"
mkdir -p "$W/chrony" && chmod 750 "$W/chrony"
printf '%s\n' "pidfile $W/chrony/pid" 'cmdport 0' 'bindcmdaddress /' \
	'server 10.77.7.3 port 1123 iburst minpoll 0 maxpoll 0' 'allow all' \
	'leapsecmode slew' >"$W/chrony/conf"
in_background 3 env "LD_PRELOAD=$B/skew.so" "SKEW_WALL_NS=${offset}000000000" \
	chronyd -x -d -u root -f "$W/chrony/conf"
for n in 1 2; do
	in_background $n "$B/raftfs-timesyncd" --foreground --config "$W/n$n/raftfs.conf"
done

is_ready() {
	{ announces 3 1 && announces 1 '[01]' && announces 2 '[01]'; } ||
		[ "$(left)" -lt 14 ]
}
wait_until 40 is_ready
if [ "$(left)" -lt 14 ]; then
	skip "the leap second" "the nodes had no time 14 s before it"
else
	for n in 1 2; do
		wait_until 12 announces $n 1 &&
			grep -q 'a leap second will be inserted' "$W/n$n/log"
		ok "n$n takes the announcement, and passes it on by NTP" $?
	done
	python3 "$NTP" watch "$B/libraftfs-clock.so" "$W/stop" "$W/script" \
		"$W"/n{1,2}/run/clock.page >"$W/watched" &
	watcher=$!
	is_near() { # N: its root distance is small again
		grep -q 'the leap second is over' "$W/n$1/log" &&
			in_node 1 python3 "$NTP" query "10.77.7.$1" |
			awk 'NF == 4 { good = $1 == 0 && $4 < 0.1 } END { exit !good }'
	}
	for n in 1 2; do
		wait_until 80 is_near $n
		ok "n$n is near UTC again after midnight, and announces nothing" $?
	done
	touch "$W/stop"
	wait $watcher
	cat "$W/watched"
	grep -q 'readings=[1-9].* back=0 disrupted=0 .* missed=0$' "$W/watched"
	ok "no reader sees time go back, a disruption or a wrong bound" $?
fi
# shellcheck disable=SC2046 # a list of pids
kill $(jobs -rp)
wait

# TIME_INS, at noon of the last day and of the day before.
extra_conf='time_sync {
	reference = "system"
	serve_ntp = 123
}'
FOUNDERS=1 node_conf 1 >"$W/n1/raftfs.conf"
echo '2000 insert' >"$W/kernel"
for days in 0 1; do
	skew_s=$((MIDNIGHT - 43200 - days * 86400 - $(date +%s)))
	in_background 1 env "LD_PRELOAD=$B/kerneltime.so:$B/skew.so" \
		"KERNELTIME_FILE=$W/kernel" "SKEW_WALL_NS=${skew_s}000000000" \
		"$B/raftfs-timesyncd" --foreground --config "$W/n1/raftfs.conf"
	wait_until 20 announces 1 $((1 - days))
	ok "the kernel's leap, $days days before 31 December, gives indicator $((1 - days))" $?
	finish $!
done
