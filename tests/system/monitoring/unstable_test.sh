#!/usr/bin/env bash
# A daemon dies again and again, too slowly to be held. Every node says so, and why.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

is_new() { [ "$(child_pid 3 "$1" || echo "$2")" != "$2" ]; } # daemon pid
# Runs a command that ends the daemon of n3, and waits until the next one serves.
ends() { # daemon command...
	local pid
	pid=$(child_pid 3 "$1") && "${@:2}" && wait_until 10 is_new "$1" "$pid" && wait_until 20 serving
}
signal() { kill "-$2" "$(child_pid 3 "$1")"; } # daemon signal
fail_sync() { touch "$W/n3/fail" && wait_until 10 writes_until_failed; }
writes_until_failed() { echo x | rfs 1 put - /x; [ ! -e "$W/n3/fail" ]; }
thrice() { "$@" && "$@" && "$@"; }

world 3
prefix[3]="env LD_PRELOAD=$B/failsync.so FAILSYNC_FILE=$W/n3/fail RAFTFS_LAST_END=$W/n3/last-end"
start 1 2 3
wait_until 60 all_say ^healthy && wait_until 20 serving && make_leader 1
ok "the cluster is healthy" $?

thrice ends storaged signal storaged TERM && wait_until 20 all_say ^healthy && ! grep 'again and again' "$W/n3/log"
ok "restarts that an administrator asks for do not count" $?

thrice ends raftd fail_sync
ok "raftd dies three times" $?
expect_fault DAEMON_UNSTABLE n3
wait_until 10 all_say 'n3: raftd keeps dying, 3 times lately; last: exit 74 (its disk failed): wal: syncing'
ok "every node gives the exit status, its meaning, and the last error" $?
wait_until 10 all_say '^degraded: 3 of 3 nodes'
ok "the cluster is degraded while the daemon is up" $?
wait_until 20 all_say 'ongoing  DAEMON_UNSTABLE .*exit 74' history
ok "the history of every node has the fault" $?
has_metric() { in_node "$1" curl -s --noproxy '*' http://127.0.0.1:7103/metrics | grep '^raftfs_fault{node="n3",code="DAEMON_UNSTABLE"'; } # N
wait_until 20 for_each has_metric 1 2 3
ok "so have the metrics" $?

status_says 1 'systemctl reload raftfs' && kill -HUP "${supervisor_pid[3]}" && wait_until 20 all_say ^healthy
ok "the advised reload ends the fault" $?

# Does what systemd does when the supervisor of n3 has ended.
restart_after() { # result status
	local command
	command=$(sed -n 's/\$\$/$/g; s/^ExecStopPost=-//p' contrib/systemd/raftfs.service)
	crash 3
	SERVICE_RESULT=$1 EXIT_STATUS=$2 RAFTFS_LAST_END=$W/n3/last-end sh -c "$command" && start 3 && wait_until 20 serving
}
restart_after signal KILL && restart_after oom-kill KILL && restart_after watchdog ABRT &&
	wait_until 10 all_say "n3: raftd keeps dying, 3 times lately; last: its supervisor died (ABRT, from systemd's watchdog)"
ok "a supervisor that systemd restarts again and again is the same fault" $?
restart_after success 0 && restart_after core-dump SEGV && wait_until 20 all_say ^healthy
ok "a restart by an administrator ends that series" $?

echo 'supervisor { restarts_window = 3s }' >>"$W/n3/raftfs.conf" && kill -HUP "${supervisor_pid[3]}" &&
	thrice ends storaged signal storaged SEGV && wait_until 10 grep 'storaged dies again and again' "$W/n3/log" &&
	wait_until 30 grep 'storaged counts as stable again' "$W/n3/log" && wait_until 20 all_say ^healthy
ok "it also ends by itself after a quiet time" $?
