#!/usr/bin/env bash
# One node's clock is five hours wrong, and nothing steers it. Every node names it, and the
# advice repairs it. Then a steered clock gets a rival. Each host has a simulated clock
# (kerneltime.so), and no CAP_SYS_TIME.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/simulated.sh
. tests/system/clock/simulated.sh

start_s=([1]=1000 [2]=1000 [3]=$((1000 + 5 * 3600)))

on_host() { # N command...: with the clock of that host
	# shellcheck disable=SC2046 # a prefix is several words
	timeout 60 "$ON" "$1" $(simulated "$1") "${@:2}"
}
status_on() { on_host "$1" "$B/raftfs" -c "$W/n$1/raftfs.conf" status --json >"$W/status.$1"; } # N
names_only() { # wrong N, asked N
	! status_on "$2" && jq -e --arg node "n$1" '[.faults[] | select(.severity != "notice") |
		[.code, .node]] == [["HOST_CLOCK", $node]]' "$W/status.$2"
}
all_name() { names_only "$1" 1 && names_only "$1" 2 && names_only "$1" 3; } # wrong N
follow_advice() { # wrong N, asked N
	local command
	command=$(jq -r '.faults[].next' "$W/status.$2" | sed -n "s/^set only this clock; on n$1: //p")
	[ -n "$command" ] && on_host "$1" sh -c "$command"
}
all_are_right() { for_each status_on 1 2 3 && is_at 1 1000 . && is_at 2 1000 . && is_at 3 1000 .; }

world 3
for n in 1 2 3; do prefix[$n]=$(simulated $n); done
start 1 2 3
wait_until 60 serving && wait_until 30 all_name 3
ok "every node names the clock that booted five hours ahead, and nothing else" $?
follow_advice 3 1 && wait_until 20 all_are_right
ok "the advice of another node repairs it" $?

kernel 1 step -18000
wait_until 20 all_name 1
ok "so they do for a clock that is set back" $?
follow_advice 1 1 && wait_until 20 all_are_right
ok "the advice of that node repairs it" $?

# As systemd-timesyncd does beside the daemon, with a server that is 0.7 s off.
stop 2
echo 'time_sync { discipline_system_clock = true }' >>"$W/n2/raftfs.conf"
start 2
is_kept() { on_host 2 "$B/raftfs" -c "$W/n2/raftfs.conf" clock wait --host --timeout 50s; }
sets() { grep -c 'wall clock was set' "$W/n2/log"; }
has_noticed() { [ "$(sets)" -gt "$1" ]; } # earlier sets
step_by_rival() {
	local before
	before=$(sets)
	on_host 2 date -s '+0.7 seconds' && wait_until 10 has_noticed "$before"
}
wait_until 30 all_are_right && is_kept && step_by_rival && wait_until 20 for_each status_on 1 2 3
ok "one step of a steered clock is no fault" $?
names_cure() { names_only 2 "$1" && grep -q 'stop chronyd' "$W/status.$1"; } # asked N
step_by_rival && wait_until 20 for_each names_cure 1 2 3
ok "after a second one, every node reports a rival, and names the cure" $?
