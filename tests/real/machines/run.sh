#!/usr/bin/env bash
# make check-machines: raftfs on three guests in qemu. $B/check/machines.log shows how far it is.
#
#	RELEASE   of the guests' Debian; trixie by default
#	PACKAGES  a directory with the portable tar; by default, the tar is made from this build
#	STEPS     some steps of steps.sh, in this order
#	HOLD=1    the guests go on running after the last step or a failure, for attach.sh
set -u
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
LIMIT_S=3600
export RELEASE=${RELEASE:-trixie}

if [ "$(uname -m)" != x86_64 ]; then
	echo "off: the guests are x86-64, and this host prepares their root"
	echo "0 passed, 0 failed, 1 skipped"
	exit 0
fi
[ -n "${PACKAGES:-}" ] || tally machines-build bash tests/real/portable/build_test.sh
wait
verbose=1
has_failed machines-build || tally machines bash tests/real/machines/machines_test.sh
verdict
