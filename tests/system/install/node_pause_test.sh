#!/usr/bin/env bash
# A whole node stands still for longer than the watchdog allows, as in the
# migration of a virtual machine. Nothing hangs, so nothing is replaced; a
# daemon that really hangs afterwards is.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

children() {
	echo "$(child_pid "$1" timesyncd) $(child_pid "$1" raftd)" \
		"$(child_pid "$1" storaged)"
}
for what in leader follower; do
	node=$(await_leader 1)
	[ "$what" = leader ] || node=$((node % 3 + 1))
	before=$(children "$node")
	pause "$node"
	sleep 8
	resume "$node"
	wait_until 15 rfs "$node" ls /
	ok "n$node, a $what, serves again after 8 s of standing still" $?
	# Longer than it takes to abort, and then to kill, what looks hung.
	sleep 3
	[ "$(children "$node")" = "$before" ] &&
		! grep -q "no heartbeat" "$W/n$node/log"
	ok "by the daemons that it had" $?
done

replaced() {
	local after
	after=$(child_pid "$node" storaged) && [ "$after" != "$before" ]
}
before=$(child_pid "$node" storaged)
pause "$node" storaged
wait_until 30 replaced
ok "a storaged that hangs for good is replaced" $?
