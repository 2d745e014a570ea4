#!/usr/bin/env bash
# Tests each form of the packages that "make portable" has left in $B/portable.
set -u
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
LIMIT_S=1800

for form in ${FORMS:-tar deb rpm}; do
	tally "portable-$form" env RELEASE=trixie PACKAGES="$B/portable" bash "tests/real/portable/${form}_test.sh"
	wait # the first one makes the root
done
tally portable-oldest env PACKAGES="$B/portable" bash tests/real/portable/oldest_test.sh
verdict
