#!/usr/bin/env bash
# raftfs top on one node shows the work of all, and raftfs metrics counts it.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

# Whether a row in the last reports of the running top meets a condition in Python.
shows() { # table condition [reports]
	tail -n "${3:-2}" "$W/top" | python3 -c '
import json, sys
rows = [row for line in sys.stdin if line.endswith("\n")
        for row in json.loads(line)[sys.argv[1]]]
sys.exit(not any(eval(f"({sys.argv[2]})", row) for row in rows))' "$1" "$2"
}
metric() { rfs "$1" metrics | sed -n "s/^raftfs_$2.*} //p"; } # N start-of-series
exceeds() { [ "$(metric "$1" "$2")" -gt "$3" ]; } # N series value

world 4 3
extra_conf="supervisor { restarts = 3 }
	client build7 { $(cat "$W/n4/key.line") allow = rw:/ }"
for n in 1 2 3; do node_conf $n >"$W/n$n/raftfs.conf"; done
node_conf 1 | sed 's/^self.*/self = build7/; s|/n1/node.key|/n4/node.key|' \
	>"$W/n4/raftfs.conf"
rfs 1 top -n 1 2>/dev/null
ok "without a daemon the exit status is 4" $(($? != 4))
for wrong in '-n 0' '-n 1x' '-i 1ms' '-i soon' '--sort colour' operand; do
	# shellcheck disable=SC2086 # option and value
	rfs 1 top $wrong 2>/dev/null
	ok "top $wrong is wrong usage" $(($? != 2))
done
start 1 2 3
wait_until 60 serving || exit 1

timeout 900 "$B/raftfs" -c "$W/n1/raftfs.conf" top --json -i 200ms >"$W/top" &
top=$!
# Under a name that /proc/PID/comm does not have: storaged may not see that file.
(exec -a scribe "$B/tests/system/programs/writer" "$W/n2/run/files.sock" /log write 900 \
	"$W/acked") >/dev/null &
writer=$!
wait_until 20 shows clients "(node, name, pid, user) == ('n2', 'scribe', $writer, 'root')
	and writes_per_sec and write_bytes_per_sec and write_mean_ns"
ok "n1 shows the writer on n2" $?
wait_until 20 shows nodes 'node == "n2" and writes_per_sec and write_p99_ns' &&
	wait_until 20 shows nodes 'state == "leader" and commit_p99_ns'
ok "and its node's writes, and the leader's commits" $?
for daemon in raftd storaged; do
	wait_until 20 shows daemons "(node, name) == ('n3', '$daemon') and cpu_percent
		and resident_bytes and ops_per_sec and p50_ns and sent_bytes_per_sec"
	ok "and the work of $daemon on n3" $?
done
kill_daemon 2 storaged
wait_until 20 shows daemons '(node, name) == ("n2", "storaged") and restarts and p50_ns' &&
	! shows nodes 'not 0 <= (writes_per_sec or 0) < 1e7' 9999
ok "rates stay sound across a restart" $?
finish $writer
shows_remote() {
	in_node 4 timeout 60 "$B/raftfs" -c "$W/n4/raftfs.conf" ls / &&
		shows clients '(name, user, pid, connections) ==
			("build7", "(remote)", None, 0) and reads_per_sec' 9999
}
wait_until 20 shows_remote
ok "a remote client is shown by name, also after it has left" $?

[ "$(rfs 1 top -n 2 -i 100ms | grep -cE '^(NODE|USER) ')" = 8 ]
ok "two reports as text have eight tables" $?
[ "$(rfs 1 top -n 1 -i 100ms | grep -owE 'PROGRAM|CONNS|RESTARTS' | xargs)" = 'PROGRAM CONNS RESTARTS' ]
ok "users and programs come before the daemons" $?
rfs 1 top -i 100ms | head -n 1 >/dev/null
ok "top ends with its reader" $((PIPESTATUS[0] == 124))
timeout 200 python3 tests/system/cli/top_terminal.py "$B/raftfs" -c "$W/n1/raftfs.conf" \
	top -i 200ms
ok "a terminal: group, sort, resize, scroll; restored at a stop, q and SIGTERM" $?

counted() { exceeds 1 "$1" 0 || exceeds 2 "$1" 0 || exceeds 3 "$1" 0; } # series
for series in {fsync,commit,apply,read,exchange_rtt}_duration_seconds_count build_info; do
	wait_until 20 counted "$series"
	ok "raftfs_$series is above 0" $?
done
sent='link_sent_bytes_total.*"n1",daemon="raftd"'
received='link_received_bytes_total.*"n3",daemon="raftd"'
note_sent() { bytes=$(metric 3 "$sent") && [ "$bytes" -gt 0 ]; }
wait_until 20 note_sent && wait_until 20 exceeds 1 "$received" "$bytes"
ok "n1 receives the bytes that n3 sends" $?
hold() { exceeds 3 'daemon_held.*storaged' 0 || { kill_if_running 3 storaged; false; }; }
wait_until 20 hold && wait_until 20 shows daemons 'node == "n3" and state == "held"'
ok "metrics and top show a held daemon" $?
crash 3
wait_until 20 shows nodes '(node, state, writes_per_sec) == ("n3", "no-answer", None)'
ok "a node that is down has no rates" $?
wait_until 20 exceeds 1 "$received" "$bytes"
ok "the bytes of a link outlast its connections" $?
finish $top || true
