#!/usr/bin/env bash
# The clock pages of nodes and of a follower, `raftfs clock`, NTP and files show one
# time, which follows the wall clocks while the stamps of the log do not.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

FACES=tests/system/clock/clockfaces.py
SECOND=$((10 ** 9))
DAY=$((86400 * SECOND))
ppm=([1]=0 [2]=80 [3]=-60 [4]=0) # 4 is a follower

start_off() { # wall clocks' offset in ns, N...
	local n
	for n in "${@:2}"; do
		prefix[$n]="env LD_PRELOAD=$B/skew.so SKEW_RAW_PPM=${ppm[$n]}"
		prefix[$n]+=" SKEW_WALL_NS=$1 SKEW_WALL_UNTIL=$W/corrected"
	done
	start "${@:2}"
}
page() { echo "$W/n$1/run/clock.page:${ppm[$1]}:$(ahead_s "$1")"; }
now() { "$FACES" now "$(page "$1")"; }
wall_ns() { echo "${EPOCHREALTIME/./}000"; }

# The command prints a time first. File time may be 125 ms late.
shows_wall() { # offset in ns, command...
	local before ns
	before=$(wall_ns)
	read -r ns _ < <("${@:2}") &&
		((ns - $1 > before - SECOND / 4 && ns - $1 < $(wall_ns) + SECOND / 4))
}
pages_show() { # offset in ns
	local n
	for n in 1 2 3 4; do
		shows_wall "$1" now "$n" || return 1
	done
}
by_cli() {
	"$B/raftfs" -c "$W/n1/raftfs.conf" clock --json |
		grep -oP '"cluster_ns": *\K[0-9]+'
}
by_ntp() { # its offset is to our wall clock
	in_node 2 python3 tests/system/clock/ntp.py query 10.77.7.1 |
		awk '$1 == 0 && $3 * $3 < 0.06 { near = 1 } END { exit !near }'
}

# Attempts that a change of leader spoils are repeated; a wrong time is not.
dates_within() { # N: a change is dated between two readings of that node's page
	local low high first second ns
	read -r low _ first _ < <(now "$1") && echo x | rfs "$1" put - /f &&
		read -r _ high second _ < <(now "$1") && ((first == second)) &&
		ns=$(rfs "$1" stat --json /f | grep -oP '"mtime_ns": *\K[0-9]+') ||
		return 1
	echo "n$1 $((low <= ns && ns <= high))" >>"$W/dated"
}

extra_conf="time_sync {
	serve_ntp = 123
}"
world 3
mkdir "$W/n4"
key=$("$B/raftfs" keygen "$W/n4/node.key" | grep 'key *=')
extra_conf+="
client \"n4\" { allow = \"none\" $key }"
for n in 1 2 3; do node_conf "$n" >"$W/n$n/raftfs.conf"; done
extra_conf=${extra_conf#*\}} FOUNDERS=4 node_conf 4 >"$W/n4/raftfs.conf"
"$ON" 1 "$B/raftfs-timesyncd" --foreground \
	--config "$W/n4/raftfs.conf" >"$W/n4/log" 2>&1 &
follower=$!
start_off $((-12 * SECOND)) 1 2 3
wait_until 60 serving && wait_until 60 pages_show $((-12 * SECOND))
ok "the pages show the wall clocks of the start" $?
"$FACES" watch "$W/stop" "$(page 1)" "$(page 2)" "$(page 3)" "$(page 4)" \
	>"$W/watch" 2>&1 &
watcher=$!

touch "$W/corrected"
wait_until 60 pages_show 0
ok "they follow when the wall clocks are set forward" $?
wait_until 30 shows_wall 0 "$FACES" library "$B/libraftfs-clock.so" "$W/n1/run/clock.page"
ok "so does libraftfs-clock" $?
wait_until 30 shows_wall 0 by_cli
ok "so does raftfs clock" $?
wait_until 30 by_ntp
ok "so does the NTP server" $?

for n in 2 3 1; do
	make_leader "$n" && wait_until 60 dates_within $((n % 3 + 1))
done
[ "$(grep -c ' 1$' "$W/dated")" = 3 ]
ok "under each leader, a file's time lies between two readings of a page" $?

without_storaged() {
	local before
	read -r _ _ _ before < <(now 3) && make_leader 1 && pause 3 storaged &&
		make_leader 2 && kill_daemon 3 timesyncd &&
		wait_until 60 has_restarted "$before"
}
has_restarted() { # disruptions before
	local count
	read -r _ _ _ count < <(now 3) && ((count != $1)) && shows_wall 0 now 3
}
without_storaged
ok "a node whose storaged hangs gets the shift from the leader" $?
resume 3

stop 1 2 3
rm "$W/corrected"
start_off "$DAY" 1 2 3
wait_until 60 serving && wait_until 60 pages_show "$DAY"
ok "a cold start a day ahead is followed" $?
stop 1 2 3
start_off 0 1 2 3
wait_until 60 serving && wait_until 60 pages_show 0
ok "it does not stay after a start with the right time" $?
wait_until 60 dates_within 2 && ! grep -q ' 0$' "$W/dated"
ok "files agree with the pages again" $?

kill "$follower"
touch "$W/stop"
wait "$watcher"
status=$?
ok "no page went back unannounced, and pages of one epoch agree: $(cat "$W/watch")" "$status"
