#!/usr/bin/env bash
# A fault that lib.sh cannot set up fails the test, even if the caller ignores the status.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

report_of() { # command...
	(SLACK=0 "$@") >/dev/null 2>&1
	count_set_ups
	rm -f "$W/not-set-up"
}

world 1
start 1
wait_until 30 serving || exit 2

for fault in 'cut 1 300' 'lossy 1 many' 'pause 1 nobody' 'kill_daemon 1 nobody'; do
	read -ra words <<<"$fault"
	[[ $(report_of "${words[@]}") = "not ok: the set-up works: $fault"* ]]
	ok "$fault is reported" $?
done

for fault in 'cut 1 2' 'lossy 1 5' 'pause 1 raftd' 'kill_daemon 1 raftd'; do
	read -ra words <<<"$fault"
	[ -z "$(report_of "${words[@]}")" ]
	ok "$fault is not" $?
done
