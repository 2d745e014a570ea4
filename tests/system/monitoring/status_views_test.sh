#!/usr/bin/env bash
# The views of raftfs status, its JSON at every exit code, and mutes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

at() { timeout 60 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}"; } # N args...
exits() { # code command...
	"${@:2}" >"$W/out" 2>"$W/err"
	[ $? = "$1" ]
}
json_exits() { # code state command...
	exits "$1" "${@:3}" && python3 -c '
import json, sys
d = json.load(open(sys.argv[1]))
sys.exit(d["version"] != 1 or d["state"] != sys.argv[2])' "$W/out" "$2"
}
# Relative paths: that user may be unable to reach the build directory.
as_nobody() { # N args...; with group=0 it reaches the control sockets
	(cd "$W/n$1/run" && setpriv --reuid 65534 --regid "${group:-65534}" --clear-groups \
		../../raftfs -s files.sock "${@:2}")
}

umask 022
extra_conf='metrics { interval = 1s } time_sync { sync_interval = 1s }'
world 3
install -m 755 "$B/raftfs" "$W/raftfs"
start 1 2 3
one_line() { status_says "$1" ^healthy && is_one_line "$W/status.$1"; }
wait_until 60 one_line 1
ok "a healthy cluster takes one line" $?
version=$("$B/raftfs" --version)
terminal_shows() { # pattern for all lines, joined by "~"
	NO_COLOR=1 timeout 60 script -qec "$BESIDE $B/raftfs -c $W/n1/raftfs.conf status" /dev/null </dev/null >"$W/terminal"
	tr -d '\r' <"$W/terminal" | tr '\n' '~' | grep -qxE "$1"
}
at 1 snapshot window 1h >/dev/null
wait_until 30 terminal_shows "healthy: 3 of 3 nodes, leader n[123], [0-9]+ clients?~\
space:   0 B used, [0-9.]+ .iB free~copies:  3 data nodes are up to date~\
backup:  no backup~         window reaches back [^~]+~clock:   SYNCED [^~]+~\
version: ${version#raftfs }, cluster version [0-9]+~" && ! grep '.\{81\}' "$W/terminal"
ok "on a terminal it takes a short line for each topic" $?
at 1 snapshot window off >/dev/null
wait_until 20 all_say "^n3  *\(leader\|follower\)  *${version#raftfs }  *SYNCED .*iB .* 0 .*[0-9]$" nodes
ok "every node shows role, version, clock and disk of n3" $?
all_links() { [ "$(at 1 status nodes --json | grep -o '"port":710[12],"state":"up"' | wc -l)" = 12 ]; }
wait_until 20 all_links
ok "and all twelve links" $?

wait_until 20 json_exits 0 healthy at 1 status --json &&
	json_exits 2 error at 1 status --wrong --json &&
	json_exits 2 error at 1 --json status wrong &&
	json_exits 1 error "$B/raftfs" -c "$SELF" status --json &&
	json_exits 4 unreachable at 9 status --json
ok "JSON when healthy, for wrong usage, and without a usable configuration" $?

(exec "$B/raftfs" -c "$W/n1/raftfs.conf" status --watch) > >(sed -u '/NODE_DOWN/q' >"$W/watch") 2>&1 &
watcher=$!
wait_until 10 grep -q ^healthy "$W/watch"
crash 3
wait_until 10 grep -q '^  code:   NODE_DOWN (warning)$' "$W/watch"
ok "--watch shows a new fault" $?
finish $watcher
wait_until 20 json_exits 1 degraded at 1 status --json
ok "JSON when degraded" $?
wait_until 20 terminal_shows 'degraded: 2 of 3 [^~]+~  fault: .*~  next: .*NODE_DOWN.*~copies:  2 data nodes are .*'
ok "a terminal shows the fault with its advice, and counts two copies" $?
blames_no_clock() { status_says "$1" 'clock HOLDOVER' && ! grep 'code: *CLOCK_' "$W/status.$1"; }
wait_until 60 for_each blames_no_clock 1 2
ok "the clocks of the other two nodes hold over without a fault" $?

# -- mutes --
exits 2 at 1 mute NO_SUCH && exits 2 at 1 mute NO_QUORUM && exits 2 at 1 mute NODE_DOWN n7 &&
	exits 2 at 1 mute --for soon NODE_DOWN && exits 2 at 1 unmute &&
	exits 1 at 1 unmute NODE_DOWN && fails_as 4 'permission denied' as_nobody 1 mute NODE_DOWN &&
	group=0 fails_as 1 'not permitted|permission denied' as_nobody 1 mute NODE_DOWN &&
	at 1 mute >"$W/mutes" && [ ! -s "$W/mutes" ]
ok "wrong mutes are refused" $?
at 1 mute NODE_DOWN n2 && wait_until 10 status_says 1 'code: *NODE_DOWN'
ok "a mute of another node hides nothing" $?
at 1 mute node_down n3 && at 1 mute --for 1h CLOCK_HOLDOVER &&
	wait_until 20 all_say '^healthy: 2 of 3 .*; muted: NODE_DOWN' &&
	wait_until 10 exits 0 at 2 status --json && grep -q '"node":"n3","muted":true' "$W/out"
ok "a mute holds on every node, and is named" $?
listed() { at 2 mute --json | grep -q '"code":"NODE_DOWN","node":"n3","until_ns":0'; }
wait_until 20 status_says 2 'ongoing  NODE_DOWN .*n3' history
ok "the history has the fault" $?
stop 2
wait_until 20 json_exits 3 'no quorum' at 1 status --json &&
	json_exits 4 unreachable at 2 status --json
ok "JSON without a quorum, and without daemons" $?
rm -r "$W/n2/run"
start 2
wait_until 60 serving && wait_until 10 listed
ok "a mute outlives a reboot" $?
wait_until 10 at 2 unmute NODE_DOWN && wait_until 10 all_say 'code: *NODE_DOWN'
ok "unmute ends it on every node" $?
at 1 mute --for 300ms NODE_DOWN && wait_until 10 all_say 'code: *NODE_DOWN' &&
	at 1 mute >"$W/mutes" && ! grep NODE_DOWN "$W/mutes"
ok "a mute expires" $?

start 3
wait_until 20 status_says 2 '[0-9] [a-z]*  NODE_DOWN .*n3' history &&
	at 2 status history --json | python3 -m json.tool | grep -q '"code": "NODE_DOWN"'
ok "the history shows how long the fault lasted" $?

# -- another user --
exits 4 as_nobody 1 status && grep -q 'permission denied' "$W/err"
ok "a user without access is told so" $?
status_of() { as_nobody "$1" status --json; }
expect_fault NO_ACCESS ''
