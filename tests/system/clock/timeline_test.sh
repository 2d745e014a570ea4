#!/usr/bin/env bash
# The log is quiet, then daemons restart, machines sleep or the reference steps.
# Cluster time goes on, the quiet time is made up, and --at shows no later write.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

# Without a shift, file times are the stamps, and nothing can hide a loss.
extra_conf='time_sync {
	follow_wall_clock = false
}'
world 3
printf '%020d' 0 >"$W/suspended"
for n in 1 2 3; do
	prefix[$n]="env LD_PRELOAD=$B/suspend.so SUSPENDED_FILE=$W/suspended"
done
start 1 2 3
wait_until 60 serving && rfs 1 snapshot window 1h >/dev/null
ok "the cluster keeps its past" $?

MARGIN_NS=100000000
now_ns() { echo $((${EPOCHREALTIME/[.,]/} * 1000)); }
put() { echo "$1" | rfs 1 put - /f; }
stamp() { rfs 1 stat --json /f | grep -oP '"ctime_ns": *\K[0-9]+'; }
all_serve() { wait_until 60 serving; }

reading() { # N: earliest, latest and epoch of its clock page; waits for a bound
	# shellcheck disable=SC2086 # a prefix is several words
	"$BESIDE" ${prefix[$1]} python3 - "$B" "$W/n$1/run/clock.page" <<-'EOF'
		import ctypes, struct, sys, time
		lib = ctypes.CDLL(sys.argv[1] + "/libraftfs-clock.so")
		out = ctypes.create_string_buffer(32)
		for _ in range(2400):
		    clock = ctypes.c_void_p()
		    if lib.rfsclock_open(sys.argv[2].encode(), ctypes.byref(clock)) == 0:
		        lib.rfsclock_now(clock, out)
		        lib.rfsclock_close(clock)
		        *read, quality, _ = struct.unpack("qqQII", out.raw)
		        if quality in (1, 2):
		            sys.exit(print(*read))
		    time.sleep(0.05)
		sys.exit(1)
	EOF
}

new_term() { [ "$(number 1 term)" -gt "$1" ]; }

check() { # what, command...
	local began written first term earliest latest quiet done_ns second at
	began=$(now_ns)
	wait_until 20 put good
	written=$(now_ns)
	first=$(stamp)
	term=$(number 1 term)
	sleep 1.5
	[ -n "${no_page:-}" ] || read -r earliest _ < <(reading 2)
	quiet=$(($(now_ns) - written))
	"${@:2}"
	wait_until 60 new_term "$term" && all_serve
	ok "$1: a new term begins" $?
	if [ -z "${no_page:-}" ]; then
		read -r _ latest _ < <(reading 3) && ((latest > earliest))
		ok "$1: a reader's time goes on" $?
	fi
	done_ns=$(now_ns)
	wait_until 20 put ruined && second=$(stamp) &&
		((second - first > done_ns - written - MARGIN_NS))
	ok "$1: the time is made up" $?
	# A new timeline may be ahead by the delay of one message.
	((second - first < 2 * ($(now_ns) - began) - quiet))
	ok "$1: and no more" $?
	at=$((first + quiet - MARGIN_NS))
	at=$(date -u -d "@${at:0:-9}.${at: -9}" +%FT%T.%6NZ)
	[ "$(rfs 2 cat --at "$at" /f 2>/dev/null)" = good ]
	ok "$1: --at an instant before it shows no later write" $?
}

kill_all() { # daemon
	local n
	for n in 1 2 3; do kill_daemon "$n" "$1"; done
}
restart_all() {
	crash 1 && crash 2 && crash 3
	start 1 2 3
}
restart_in_turn() {
	local n
	for n in 1 2 3; do
		stop "$n" && start "$n" && all_serve
	done
}
suspend_all() {
	local asleep_ns
	for_each pause 1 2 3
	asleep_ns=$(now_ns)
	sleep 0.5
	printf '%020d' $(($(now_ns) - asleep_ns)) 1<>"$W/suspended"
	for_each resume 1 2 3
}

check "all timesyncd killed" kill_all timesyncd
check "all nodes killed" restart_all
check "a rolling restart" restart_in_turn
check "all machines suspended" suspend_all

# The pages now show the hosts' clocks, which are set back by a second.
stop 1 2 3
extra_conf='time_sync {
	follow_wall_clock = false
	reference = "system"
}'
echo 2000 >"$W/kernel"
for n in 1 2 3; do
	node_conf "$n" >"$W/n$n/raftfs.conf"
	prefix[$n]="env LD_PRELOAD=$B/kerneltime.so:$B/skew.so"
	prefix[$n]+=" KERNELTIME_FILE=$W/kernel SKEW_WALL_NS=1000000000"
	prefix[$n]+=" SKEW_WALL_UNTIL=$W/leapt"
done
start 1 2 3
all_serve
leap() {
	touch "$W/leapt"
	make_leader $(($(await_leader 1) % 3 + 1))
}
no_page=1
check "a leap second and a new leader" leap
check "all timesyncd killed, with a reference" kill_all timesyncd
