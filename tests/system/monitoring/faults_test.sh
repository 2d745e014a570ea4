#!/usr/bin/env bash
# Faults of processes, ports and clocks on n3 have their code in the status of
# every node. The tests of disks, founders and members inject the other codes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

recovers() {
	wait_until 30 all_say ^healthy
	ok "every node is healthy again" $?
}
hold() { # daemon
	status_says 3 "$1 is held" && return
	kill_if_running 3 "$1"
	return 1
}
release() { kill -HUP "${supervisor_pid[3]}"; }
knows_the_leader() {
	wait_until 10 all_say '^degraded: 2 of 3 nodes, leader n[12]'
	ok "$1: every node knows that the cluster works" $?
}
# Node N drops packets that match one of the nft expressions, until `heal`.
block() { # N expression...
	local rule
	for rule in "${@:2}"; do
		in_node "$1" nft add rule inet cut loss "$rule drop"
	done
}

extra_conf='supervisor {
	restarts = 2
	watchdog = 10min
}
time_sync {
	sync_interval = 300ms
	timeout = 300ms
}'
world 3
prefix[3]="env LD_PRELOAD=$B/nospace.so NOSPACE_FILE=$W/n3/full"
expect_fault NO_DAEMON 'n.' 1 2 3
start 1 2 3
wait_until 60 all_say ^healthy && make_leader 1
ok "the cluster is healthy" $?

# -- processes --
kill_daemon 3 storaged
expect_fault DAEMON_RESTARTED n3
wait_until 20 status_of 1 && wait_until 10 all_say 'n3: restarted storaged .* ago .*signal 9'
ok "a past restart is shown with its cause, and the exit code is 0" $?

wait_until 10 hold storaged
expect_fault DAEMON_HELD n3
release
recovers

touch "$W/n3/full"
kill_daemon 3 raftd
expect_fault DAEMON_DOWN n3
knows_the_leader "raftd is starting"
wait_until 10 hold raftd
expect_fault DAEMON_HELD n3
expect_fault STORAGE_DETACHED n3
knows_the_leader "raftd is held"
crash 3
expect_fault NODE_DOWN n3
start 3
wait_until 20 status_says 3 'raftd is starting: disk full'
wait_until 10 hold storaged
expect_fault CLUSTER_UNKNOWN n3 3
wait_until 10 status_says 3 '^degraded: raftd of n3' && ! grep -q 'no quorum' "$W/status.3"
ok "a node that cannot ask the others does not claim that there is no quorum" $?
rm "$W/n3/full"
release
recovers

pause 3 raftd
expect_fault DAEMON_SILENT n3
pause 3
expect_fault NODE_SILENT n3 1 2
resume 3
recovers

# -- ports --
block 3 'ip saddr 10.77.7.2 tcp dport 7102'
expect_fault LINK_DOWN n3
wait_until 10 all_say 'n2: no connection to storaged of n3 (10.77.7.3 port 7102)' &&
	wait_until 10 all_say '^n2  *n3  *storaged 10.77.7.3  *7102 down' nodes &&
	wait_until 10 all_say '^n3  *n2  *storaged 10.77.7.2  *7102 up' nodes
ok "every node names port and direction" $?
heal
recovers

block 3 'tcp dport 7101' 'tcp sport 7101'
expect_fault LINK_DOWN 'n.'
expect_fault READS_FAILING n3 3
wait_until 30 rfs 1 mkdir /one-entry
wait_until 20 has_fault 1 NODE_BEHIND n3 || has_fault 2 NODE_BEHIND n3
ok "a node that lacks a few entries for long is behind" $?
mkdir "$W/many" && touch "$W/many/"{1..1100} && wait_until 30 rfs 1 put -r "$W/many" /
expect_fault NODE_BEHIND n3
heal
recovers

make_leader 1
block 3 'udp dport 7103'
expect_fault TIME_LINK_DOWN 'n.'
wait_until 10 status_says 1 'timesyncd of n3 (10.77.7.3 UDP port 7103)'
ok "the time port is named" $?
expect_fault CLOCK_HOLDOVER 'n.'
kill_daemon 3 timesyncd
expect_fault CLOCK_UNSYNCED 'n.'
heal

crash 3
prefix[3]="env LD_PRELOAD=$B/protocol.so"
start 3
expect_fault PROTOCOL_MISMATCH 'n.'
crash 2
expect_fault NO_QUORUM ''
