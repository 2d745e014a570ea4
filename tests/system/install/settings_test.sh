#!/usr/bin/env bash
# Options of the sections raft, time_sync and supervisor that no longer story needs:
# each has its effect. The nodes of one cluster have different settings.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/delay.sh
. tests/system/lib/delay.sh

configure() { { node_conf "$1" && echo "${*:2}"; } >"$W/n$1/raftfs.conf"; } # N text
reload() { configure "$@" && kill -HUP "${supervisor_pid[$1]}"; }           # N text
value() { status_of "$1" | jq -ne "input.nodes[] | select(.name == \"n$1\") | $2"; } # N filter
clock() { # N filter
	"$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" clock sources --json |
		jq -ne "input.nodes[] | select(.name == \"n$1\") | .clock | $2"
}
leader='(.peers[] | select(.name == "n1"))'

QUICK='sync_interval = 60ms timeout = 60ms adjustment_rate = 1'
CALM='sync_interval = 1s target_bound = 1s busy_bound = 1s'
STEADY='raft { election_timeout_min = 2s }' # keeps node 1 the leader on a busy host
undelay() {
	in_node 2 nft flush ruleset netdev && in_node 3 nft flush ruleset netdev || return 1
	kill "${ways[@]}" && wait "${ways[@]}"
	ways=()
}

world 3
configure 1 'founded = true'
! timeout 20 "$B/raftfs-supervisor" -c "$W/n1/raftfs.conf" 2>"$W/err" && grep -q 'founded: ' "$W/err"
ok "with founded, a node does not start on an empty disk" $?

configure 1 'raft { election_timeout_max = 2500ms scrub_interval = 0 heartbeat_idle = 0 }'
configure 2 "raft { scrub_interval = 1s election_timeout_min = 2s }
	time_sync { $CALM } supervisor { restarts = 1 restarts_window = 1s }"
configure 3 "$STEADY time_sync { $CALM discipline_system_clock = true } supervisor { restarts = 1 }"
# The shim answers in place of the kernel. Without the capability, nothing else could
# change this host's clock either.
for n in 2 3; do
	prefix[$n]="setpriv --bounding-set -sys_time --inh-caps -sys_time"
	prefix[$n]+=" env LD_PRELOAD=$B/kerneltime.so"
done
start 1
wait_until 10 value 1 '.raft.election_timeout_ns == 2500000000'
ok "election_timeout_max is the timeout until a round trip is measured" $?
start 2 3
wait_until 60 serving && make_leader 1 || exit 1

grep -q 'refused to adjust' "$W/n3/log" && ! grep 'refused to adjust' "$W/n2/log" &&
	status_of 3 | grep -q '"wall_ns"' && ! grep ' died: ' "$W/n3/log"
ok "discipline_system_clock adjusts the kernel's clock" $?
wait_until 10 value 2 '.raft.scrubs >= 2' && value 1 '.raft.scrubs == 0' >/dev/null
ok "raft.scrub_interval repeats the scrub of the log, and 0 turns it off" $?

# A resting leader would send 5 heartbeats a second to its two followers.
keeps_beating() {
	local before began=${EPOCHREALTIME/[.,]/}
	before=$(value 1 .raft.messages_sent) && sleep 1 &&
		value 1 ".raft.messages_sent - $before > ($(date +%s%6N) - $began) / 50000"
}
wait_until 5 keeps_beating
ok "heartbeat_idle = 0 keeps the usual rate without clients" $?

has_other() { [ "$(child_pid "$1" monitor)" != "$2" ] && child_pid "$1" monitor; } # N pid
survives() { # N
	local pid
	pid=$(child_pid "$1" monitor) && kill -KILL "$pid" && wait_until 5 has_other "$1" "$pid"
}
for_each survives 2 3 && sleep 1.1 && survives 2 && kill_daemon 3 monitor &&
	wait_until 10 status_says 3 'monitor is held'
ok "a restart before restarts_window does not count" $?

asks_more() {
	local two three
	two=$(clock 2 "$leader.asked") && three=$(clock 3 "$leader.asked") && sleep 1.5 &&
		clock 2 "($leader.asked) - $two >= 4 * ([1, $(clock 3 "$leader.asked") - $three] | max)"
}
reload 2 "$STEADY time_sync { $CALM burst = 8 }" && wait_until 5 asks_more
ok "burst makes several exchanges in a round" $?

# A delay in one direction puts the first estimate off by half of it.
stop 2 3
if ! delay 2 1 3 || ! delay 3 1 3; then
	skip "max_rtt, max_slew_ppm, max_correction and void_after" "packets cannot be delayed"
	exit 0
fi
configure 2 "$STEADY time_sync { $QUICK history_size = 1 max_correction = 1ms void_after = 1s }"
configure 3 "$STEADY time_sync { $QUICK max_slew_ppm = 1 }"
start 2 3
is_synced() { clock "$1" '.quality == "SYNCED"'; } # N
wait_until 5 for_each is_synced 2 3 && undelay &&
	wait_until 2 clock 3 '.part_unslewed_ns > 100000 and .part_delay_ns < 500000 and
		.corrected_ns <= .uptime_ns / 1000000'
ok "max_slew_ppm limits the rate of corrections" $?
# The first correction has used most of the millisecond; a new delay asks for more.
wait_until 2 clock 2 '.corrected_ns > 500000' && delay 2 1 3 &&
	wait_until 3 clock 2 '.corrections_held > 0'
ok "max_correction holds corrections back" $?
reload 3 "$STEADY time_sync { $QUICK max_rtt = 1ms }" && delay 3 1 3 &&
	wait_until 2 clock 3 "$leader | .why | contains(\"max_rtt\")"
ok "max_rtt rejects slower answers" $?
cut 2 1 && cut 2 3 && wait_until 10 clock 2 '.quality == "UNSYNCED" and (.why | contains("void_after"))'
ok "void_after ends the bound of a node that is cut off" $?
