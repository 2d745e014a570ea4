#!/usr/bin/env bash
# init turns the default window on once, also if it is interrupted.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

empty_world 3
has_default() { on "$1" snapshot window --json | jq -e .default >/dev/null; } # N
has_none() { [ "$(on "$1" snapshot window)" = 'no window' ]; } # N

as_node 1 init --no-window && ! grep -q 'for a week' "$W/said1" && has_none 1 && as_node 1 init && has_none 1 &&
	on 1 status --json | jq -e 'has("window_reach_ns") and .window_reach_ns == null' >/dev/null
ok "--no-window leaves the window off, and so does a later init" $?
on 1 snapshot forget | grep -q 'has no window' && has_none 1
ok "forget turns no window on" $?
as_node 1 init --replace && has_default 1 && as_node 1 init --no-window && grep -q 'changes nothing' "$W/said1" &&
	has_default 1 && on 1 snapshot window off >/dev/null && as_node 1 init && has_none 1
ok "--replace begins a cluster with the window; init changes no finished cluster" $?

# The node starts, but init does not wait long enough for its first election.
interrupt() { # N
	on "$1" -t 1ms init --name "n$1" >"$W/out" 2>&1
	adopt "$1"
	grep -q 'not on yet' "$W/out" || ! cat "$W/out"
}
interrupt 2 && crash 2 && as_node 2 init && grep -q 'for a week' "$W/said2" && has_default 2
ok "the repetition of an interrupted init turns the window on" $?
interrupt 3 && wait_until 30 on 3 snapshot window 7d >/dev/null && as_node 3 init && ! grep -q 'for a week' "$W/said3" &&
	on 3 snapshot window | grep -q '^window of 7d'
ok "it keeps a window that an administrator has set meanwhile" $?
