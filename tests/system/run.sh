#!/usr/bin/env bash
# Run every system test (or those named) and add up their verdicts.
#
#   B=build JOBS=2 bash tests/system/run.sh [NAME_test.sh...]
#   MODES="commit remote" bash tests/system/run.sh [NAME_test.sh...]
#
# With MODES, the mount's tests (or those named) run in each of these: see modes.sh.
# JOBS tests run at a time: each has network namespaces and a directory of its
# own. What a test says is printed when it has ended.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/runner/reachable.sh
. tests/runner/reachable.sh
run_where_reachable tests/system/run.sh "$@"
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh

unset OUTER_INPUTS # these tests use nothing that the caller has made but the programs
verbose=1
names=("${@##*/}")
if [ -n "${MODES:-}" ]; then
	[ $# -gt 0 ] || { verbose= && mapfile -t names < <(mount_tests); }
	lane "$JOBS" start_in_modes "$MODES" "${names[@]%_test.sh}"
else
	[ $# -gt 0 ] || mapfile -t names < <(system_tests)
	lane "$JOBS" start_system_tests "${names[@]%_test.sh}"
fi
verdict
