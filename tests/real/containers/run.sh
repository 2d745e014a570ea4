#!/usr/bin/env bash
# Run the tests with real container engines and orchestrators, and add up their verdicts.
#
#   B=build [PARTS='kubernetes docker'] [JOBS=1] bash tests/real/containers/run.sh
#
# The part X is tests/real/containers/X_test.sh.
set -u
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/runner/reachable.sh
. tests/runner/reachable.sh
run_where_reachable tests/real/containers/run.sh "$@"
JOBS=${JOBS:-1} # the counterparts are heavy
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh

start_tests() { # parts
	local part
	for part; do
		tally "containers-$part" bash "tests/real/containers/${part}_test.sh"
	done
}

all=(tests/real/containers/*_test.sh)
all=("${all[@]##*/}")
all=("${all[@]%_test.sh}")
read -ra parts <<<"${PARTS:-${all[*]}}"
for part in "${parts[@]}"; do
	[ ! -e "tests/real/containers/${part}_test.sh" ] || continue
	echo "run.sh: unknown part $part; use some of: ${all[*]}" >&2
	exit 2
done
verbose=1
lane "$JOBS" start_tests "${parts[@]}"
verdict
