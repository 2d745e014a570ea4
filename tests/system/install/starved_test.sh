#!/usr/bin/env bash
# A throttled cgroup starves storaged, and then a whole node, for longer than the watchdog's
# time. Nothing is aborted. A daemon that is blocked still is.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

ROOT=$(findmnt -rnf -t cgroup -O cpu -o TARGET || findmnt -rnf -t cgroup2 -o TARGET)
CGROUP=$ROOT/raftfs-starved-$$
hog=

set_quota() { # microseconds in each second, or "max"
	if [ -e "$CGROUP/cpu.max" ]; then
		echo "$1 1000000" >"$CGROUP/cpu.max"
	else
		echo 1000000 >"$CGROUP/cpu.cfs_period_us" && echo "${1/max/-1}" >"$CGROUP/cpu.cfs_quota_us"
	fi
}

# A loop uses up the quota, so that the others get next to nothing of it.
starve() { # pid...
	local pid
	set_quota 1000 || return
	for pid in "$@"; do
		chrt --all-tasks --idle --pid 0 "$pid" && echo "$pid" >"$CGROUP/cgroup.procs" || return
	done
	(echo 0 >"$CGROUP/cgroup.procs" && exec timeout 300 sh -c 'while :; do :; done') &
	hog=$!
}

feed() {
	local pid
	[ -z "$hog" ] || { kill "$hog" && set_quota max && wait "$hog"; }
	hog=
	while read -r pid; do
		chrt --all-tasks --other --pid 0 "$pid"
		echo "$pid" >"$ROOT/cgroup.procs"
	done <<<"$(<"$CGROUP/cgroup.procs")" 2>/dev/null
}

before_end() { [ ! -d "$CGROUP" ] || { feed; wait_until 5 rmdir "$CGROUP"; }; }
is_whole() { [ "$(node_pids 1)" = "$pids" ] && ! grep 'no heartbeat' "$W/n1/log"; }

extra_conf='supervisor { watchdog = 3s stop_timeout = 1s bpf = false }'
world 1
if ! mkdir "$CGROUP" || ! set_quota max; then
	skip "a starved daemon is spared" "no cgroup with the controller cpu"
	exit
fi
start 1
wait_until 60 serving
ok "the node serves" $?
pids=$(node_pids 1)

starve "$(child_pid 1 storaged)" && wait_until 10 grep -E 'storaged is silent, but runs|no heartbeat' "$W/n1/log" &&
	keeps_for 3 is_whole
ok "a starved storaged is spared, and the log says so" $?
feed
wait_until 20 serving && is_whole
ok "it serves again" $?

# shellcheck disable=SC2086 # a list of pids
starve $pids && sleep 8
ok "the supervisor starves with its daemons" $?
feed
wait_until 20 serving && keeps_for 2 is_whole
ok "the node goes on with the same processes" $?

pause 1 storaged
wait_until 10 grep 'storaged died: .*by the watchdog: it was blocked' "$W/n1/log" && wait_until 20 serving
ok "a blocked storaged is replaced, and the reason names the watchdog" $?
