#!/usr/bin/env bash
# Runs tests of the mount on Debian's kernels in qemu. The guest builds nothing: it runs
# this host's programs. Its console is in $B/kernels/RELEASE/console.
#
#	KERNELS   Debian releases: bullseye has Linux 5.10, bookworm has 6.1, trixie has 6.12
#	TESTS     system tests; "none" leaves only the cases
#	MODES     of the mount, see tests/system/lib/modes.sh
#	SYNC      boots of sync.sh, of "cut" and "systemd"; "none" leaves them out
#	CASES     a directory of further scripts, see cases.sh
set -u
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
# shellcheck source=tests/real/kernels/boot.sh
. tests/real/kernels/boot.sh
KERNELS=${KERNELS:-bullseye bookworm trixie}
TESTS=${TESTS:-model_test.sh mount_inodes_test.sh names_elsewhere_test.sh subdir_test.sh}
MODES=${MODES:-default lease-commit remote}
SYNC=${SYNC:-cut systemd}
CASES=${CASES:+$(realpath "$CASES")}
LIMIT_S=14400
verbose=1

write_job() {
	export -p | grep -E '^declare -x (PATH|RAFTFS_[A-Z_]+)='
	printf 'export %q\n' "B=$B" "TESTS=$TESTS" "MODES=$MODES" "CASES=$CASES"
	printf 'exec bash %q\n' "$PWD/tests/real/kernels/guest.sh"
}

run_guest() { # release
	boot_guest "$B/kernels/$1" "$(write_job)"
}

if [ "$(uname -m)" != x86_64 ]; then
	echo "off: the guest is x86-64, and runs the programs of this host"
	echo "0 passed, 0 failed, 1 skipped"
elif [ $# = 1 ]; then
	run_guest "$1"
else
	width=$((CORES < 2 ? 1 : 2))
	# Two jobs may need one image at once.
	for release in $KERNELS; do bash tests/real/kernels/image.sh "$release" "$B/kernels/$release" || exit 2; done
	export KERNELS TESTS MODES CASES
	for release in $KERNELS; do
		[ "$TESTS$CASES" = none ] || tally "kernel-$release" bash tests/real/kernels/run.sh "$release"
		# shellcheck disable=SC2086 # a list
		[ "$SYNC" = none ] || tally "sync-$release" bash tests/real/kernels/sync.sh "$release" $SYNC
	done
	verdict
fi
