#!/usr/bin/env bash
# make bench-takeover: seconds from the death of the leader's host until another host has
# the locks of its mounts with session=10s. Four kinds of mounts, ROUNDS times.
set -euo pipefail
cd "$(dirname "$0")/../.."

for _ in $(seq "${ROUNDS:-5}"); do
	bash tests/system/sessions/dead_host_test.sh 2>/dev/null
done | awk '/ s after the death$/ { print $2 }' | sort -n | awk '
	{ seconds[NR] = $1 }
	END {
		if (NR == 0) exit 1
		print "figure takeover.median", seconds[int((NR + 1) / 2)], "s"
		print "figure takeover.max", seconds[NR], "s"
	}'
