#!/usr/bin/env bash
# Run the tests with a real S3 server (or those named) and add up their verdicts.
#
#   B=build JOBS=4 [SERVER=minio|radosgw] [FULL=1] bash tests/real/objects/run.sh [NAME_test.sh...]
set -u
cd "$(dirname "$0")/../../.." || exit 2
JOBS=${JOBS:-4} # they mostly wait, but each has a server of its own
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh

start_tests() { # scripts
	local script
	for script in "${@##*/}"; do
		tally "objects-${script%_test.sh}" bash "tests/real/objects/$script"
	done
}

[ $# -gt 0 ] || set -- tests/real/objects/*_test.sh
[ -z "${FULL:-}" ] || LIMIT_S=3600 verbose=1
lane "$JOBS" start_tests "$@"
verdict
