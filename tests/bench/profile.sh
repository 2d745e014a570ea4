#!/usr/bin/env bash
# make bench-profile: where a stat, a create of 4 KiB and a write of 1 MiB spend
# their time, on the mount of a follower in a three-node cluster.
#
# Names, each for one operation: profile.WORK.us is its duration, and
# profile.WORK.requests counts FUSE requests. PROGRAM.cpu_us and PROGRAM.runs are
# processor time and times on a processor, summed over the nodes, as the scheduler
# counts them. Programs run in parallel, so their sum can exceed the duration.
set -eu
# shellcheck source=tests/bench/alone.sh
. "$(dirname "$0")/alone.sh"
EACH=3
MIB=256

counters() { # lines "NAME VALUE"
	local program pid
	awk '/^syscw/ { print "requests", $2 }' "/proc/$(pgrep -nx raftfs-mount)/io"
	for program in mount storaged raftd; do
		for pid in $(pgrep -x "raftfs-$program"); do
			cat "/proc/$pid"/task/*/schedstat
		done | awk -v p="$program" '{ ns += $1; runs += $3 }
			END { printf "%s.cpu_us %.0f\n%s.runs %d\n", p, ns / 1000, p, runs }'
	done
}

profile() { # work amount
	local before rate count=$2
	before=$(counters)
	rate=$("$B/tests/bench/fsload" "$D/mnt/bench" "$1" "$2")
	[ "$1" = write ] || count=$((${rate%.*} * $2))
	paste <(echo "$before") <(counters) | awk -v w="$1" -v n="$count" -v r="$rate" '
		BEGIN { printf "figure profile.%s.us %.0f\n", w, 1e6 / r }
		{ printf "figure profile.%s.%s %.1f\n", w, $1, ($4 - $2) / n }'
}

cluster up --nodes 3
follower=$(rfs leader | grep -q '^n1' && echo n2 || echo n1)
mkdir "$D/mnt"
"$B/raftfs-mount" "$D/$follower/run/files.sock" "$D/mnt"
"$B/tests/bench/fsload" "$D/mnt/bench" prepare
profile stat $EACH
profile create $EACH
profile write $MIB
