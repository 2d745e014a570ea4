#!/usr/bin/env bash
# The guest of run.sh runs this: each of $TESTS and the scripts in $CASES, in each of $MODES.
set -u
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/runner/reachable.sh
. tests/runner/reachable.sh
run_where_reachable tests/real/kernels/guest.sh
export HOME=/root TMPDIR=/var/tmp LC_ALL=C.UTF-8

# Nodes keep their data on a plain file system, not on the overlay.
for place in "$B/system" "$TMPDIR"; do
	[[ $PWD/ != "$place"/* ]] || continue # the tree must stay visible
	mkdir -p "$place" && mkdir -m 1777 "/run/disk/${place##*/}" &&
		mount --bind "/run/disk/${place##*/}" "$place" || exit 2
done
stty -F /dev/ttyS1 -opost
echo "Linux $(uname -r)"

# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
verbose=1
for test in $TESTS; do
	test=${test##*/}
	[ "$test" = none ] || start_in_modes "$MODES" "${test%_test.sh}"
done
for mode in ${CASES:+$MODES}; do
	tally "cases-$mode" env MOUNT_MODE="$mode" bash tests/real/kernels/cases.sh "$CASES"
done
verdict
