#!/usr/bin/env bash
# Runs the host tests: the releases side by side; of each, "build" and then the rest.
#
#   B=build RELEASES='bookworm trixie' PARTS='build deploy' bash tests/real/hosts/run.sh
#
# Each later part needs what "build" left, from this run or an earlier one.
set -u
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
LIMIT_S=3600 # the virtual machine may be emulated
ALL_PARTS=(build earlier deploy upgrade portable objects boot late sick replace slips disks timer journal volumes csi
	alarms office sysv timedated clock kernel)

# The parts after the builds mostly wait for hosts to boot and stop.
run_parts() { # release
	local part
	for part in ${PARTS:-${ALL_PARTS[*]}}; do
		# Debian 12 has the oldest kernel of those with native packages.
		[ "$part" != kernel ] || [ "$1" = bookworm ] || continue
		[ "$part" != kernel ] || wait # an emulated machine needs the processors
		tally "$1-$part" env RELEASE="$1" bash "tests/real/hosts/${part}_test.sh"
		[[ ! $part =~ ^(build|package|earlier)$ ]] || wait
	done
}

for release in ${RELEASES:-bookworm trixie}; do
	lane 3 run_parts "$release"
done
verdict
