#!/usr/bin/env bash
# make check-filesystems: the tests of tests/system/disk, with the nodes' data on each of TYPES.
#
#	TYPES='xfs btrfs'	file systems that mkfs can make
#	TESTS=...		names of system tests instead
set -u
cd "$(dirname "$0")/../.." || exit 2
B=${B:-build}

# In a mount namespace, which ends with the tests.
if [ $# -eq 1 ]; then
	image=$B/system.$1
	mkdir -p "$B/system" && rm -f "$image" && truncate -s 16G "$image" &&
		"mkfs.$1" -q "$image" >/dev/null && mount -o loop "$image" "$B/system" && rm "$image" || exit 2
	# shellcheck disable=SC2086 # a list, or a pattern
	exec bash tests/system/run.sh ${TESTS:-tests/system/disk/*_test.sh}
fi

# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
LIMIT_S=0 # none; the jobs inside have theirs
for type in ${TYPES:-xfs btrfs}; do
	tally "filesystems-$type" unshare --mount bash tests/real/filesystems.sh "$type"
	wait
done
verdict
