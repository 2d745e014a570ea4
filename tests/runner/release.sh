#!/usr/bin/env bash
# make check-release: all checks, one after the other; the last line is their sum.
# Another run leaves out each job that has passed with the same inputs, and repeats
# those that have failed at its end.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh
LIMIT_S=0 # none; the jobs inside have theirs

if ! git rev-parse --git-dir >/dev/null 2>&1; then
	echo "make check-release needs the history of this tree: run it in a clone" >&2
	exit 2
fi
RESUME=$B/release
failures_last=1

# The seeds stay until all checks have passed, so that another run cannot evade a failure.
# Consecutive ones start each judge on each kind of mount.
if [ ! -s "$RESUME/soak-seeds" ]; then
	first=$(shuf -i 1000-999999999 -n 1)
	mkdir -p "$RESUME" && seq -s ' ' "$first" $((first + 4)) >"$RESUME/soak-seeds" || exit 2
fi
seeds=$(<"$RESUME/soak-seeds")
echo "== seeds of the soak: $seeds"

target() { # name, make's arguments...
	wait
	echo "== make ${*:2}: see $logs/release-$1.log"
	tally "release-$1" make --no-print-directory B="$B" "${@:2}"
}

# The checks that differ most from those of CI come early: they are the likeliest to fail.
target check check ALSO='lint long builds real soak'
for name in check-{portable,kernels,arm64,hosts,containers,objects,guests,filesystems} conform; do
	target "$name" "$name"
done
for seed in $seeds; do
	target "soak-$seed" soak SEED="$seed" MINUTES=10
done
# The first three seeds give each node the bad disk.
for seed in ${seeds% * *}; do
	target "soak-witness-$seed" soak SEED="$seed" MINUTES=10 WITNESS=1
done
target soak-chunk-disk soak SEED="${seeds%% *}" MINUTES=10 CHUNK_DISK=1
target soak-asan soak-asan SEED="${seeds%% *}" MINUTES=10
wait
mapfile -t names < <(system_tests release)
start_system_tests "${names[@]}"
kind=old_nodes
for commit in $(releases); do
	[ "$commit" != "$OLDEST_PEER" ] || kind=upgrade
	tally "upgrade-$commit" env EARLIER="$commit" bash "tests/system/install/${kind}_test.sh"
done
for commit in $(releases | sed "1,/$OLDEST_PEER/d"); do
	target "hosts-$commit" check-hosts EARLIER="$commit" PARTS='earlier upgrade'
done
for name in check-{mount,deep} mutants; do
	target "$name" "$name"
done
verdict && rm "$RESUME/soak-seeds"
