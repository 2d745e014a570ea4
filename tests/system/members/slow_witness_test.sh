#!/usr/bin/env bash
# A witness behind a thin link gets less, and counts as away if that is not enough (N10, N11). As a data node it gets
# all, and status tells the time that it needs (E8).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/thin.sh
. tests/system/lib/thin.sh

world 3
sed -i '/^node "n3" {/a role = "witness"' "$W"/n[123]/raftfs.conf
start 1 2 3
mkdir "$W/src" "$W/tiny"
head -c 60000000 /dev/urandom | split -b 60000 -a 3 - "$W/src/"
head -c 1000000 /dev/urandom | split -b 1000 -a 3 - "$W/tiny/"
status_is() { { rfs 1 status --json || :; } | jq -e "$1" >/dev/null; } # filter
is_healthy() { status_is '.state == "healthy" and .failure_pause_ns < 5e9'; }
has_counted() { rfs 2 metrics | grep -q "^raftfs_storage_$1_total.* [1-9]"; }
wait_until 60 serving && make_leader 1 && thin 3 5mbit || exit 1

rfs 2 put -r "$W/src" /src >/dev/null && wait_until 30 is_healthy && has_counted writes_diverted &&
	(($(carried_bytes 3) < 40000000))
ok "small files bypass the witness" $?
crash 1
wait_until 60 leads 2 && echo new | rfs 2 put - /new && rfs 2 get -r /src "$W/back" >/dev/null && diff -r "$W/src" "$W/back"
ok "it stands in, and the other data node has all files" $?
start 1
wait_until 60 serving && make_leader 1 && wait_until 60 is_healthy || exit 1

thin 3 100kbit && rfs 2 put -r "$W/tiny" /tiny >/dev/null &&
	wait_until 30 status_is '.failures_tolerated == 0 and any(.faults[]; .node == "n3")'
ok "a hopeless witness stops no writer, and counts as away" $?
widen 3 && wait_until 60 is_healthy
ok "a faster link ends that" $?

rfs 1 members role n3 data >/dev/null && wait_until 60 is_healthy && thin 3 2mbit && rfs 2 put -r "$W/src" /again >/dev/null &&
	wait_until 30 status_is '.failure_pause_ns > 100e9 and .failure_pause_ns < 500e9 and
		any(.faults[]; .code == "NODE_BEHIND" and (.fault | test("would pause writes for about")))' &&
	rfs 1 metrics | grep -Eq '^raftfs_raft_failure_pause_seconds.* [0-9]{3}\.'
ok "status and metrics tell the pause that a slow data node would cause" $?
