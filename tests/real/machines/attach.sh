#!/usr/bin/env bash
# Calls a function of lib.sh or steps.sh for the guests of a test that runs with HOLD=1.
#
#	HOLD=1 STEPS='boot install' bash tests/real/machines/machines_test.sh
#	bash tests/real/machines/attach.sh step_tree
#	bash tests/real/machines/attach.sh on 2 'raftfs status'
# shellcheck source=tests/real/machines/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/machines/steps.sh
. tests/real/machines/steps.sh

trap - EXIT # the test owns the guests
[ -e "$W/network" ] || { echo "no test holds guests in $W" >&2 && exit 2; }
"${@:?name a function}" && [ "$failed" = 0 ]
