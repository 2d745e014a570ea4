#!/usr/bin/env bash
# The tests of a commit, each counted; the last line is the verdict.
#
#   B=build SEEDS=200 bash tests/runner/check.sh [quick] [long] [builds] [real] [deep]
#
# The build comes first. Then two lanes run side by side: tests that mostly wait, and
# jobs that only compute. The latter have a low priority, so they use idle time and
# hardly delay the former. In each lane the longest jobs come first.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/runner/reachable.sh
. tests/runner/reachable.sh
run_where_reachable tests/runner/check.sh "$@"
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
SEEDS=${SEEDS:-200}
PARTS=("${@:-quick}")
for part in "${PARTS[@]}"; do
	[[ $part =~ ^(quick|long|builds|real|deep)$ ]] && continue
	echo "check.sh: unknown part $part; use quick, long, builds, real or deep" >&2
	exit 2
done
MAKE=(make --no-print-directory WERROR=-Werror B="$B")
ASAN=("$B/asan" 'SAN=address,undefined' CFLAGS='-O1 -g1')
IDLE=(nice -n 10)
IDLE_LIMIT_S=3600 # a busy host has little idle time
# The mount's tests that run under sanitizers: as they are, and with lease,commit=5.
SANITIZED=(commit lock_owners mount_data)
GENERAL=(mount_cache mount mount_data mount_inodes whole model)
SANITIZED_JOBS=3 # they mostly wait, so together they take one place of a job that computes

# A plain `make` lets warnings pass. Remove what was compiled since the last build
# that did not, so that the compiler sees it again.
remove_unchecked() { # build directory
	local dir
	[ -e "$1/checked" ] || touch -d @0 "$1/checked"
	for dir in */; do
		[ ! -d "$1/$dir" ] || find "$1/$dir" \( -name '*.o' -o -name '*.skel.h' \) \
			-newer "$1/checked" -delete
	done
	find "$1" -maxdepth 1 -name '*.so' -newer "$1/checked" -delete
}

# Returns when the build has ended; fails if it failed.
build() { # name, build directory, make's arguments...
	mkdir -p "$2" && remove_unchecked "$2"
	RESUME='' LIMIT_S=$IDLE_LIMIT_S step "$1" "${priority[@]}" "${MAKE[@]}" -j"$CORES" B="$2" "${@:3}"
	wait $!
	! has_failed "$1" && touch "$2/checked"
}

# The longest come first.
unit_folders() {
	{
		printf 'tests/unit/%s\n' storaged/core/record timesyncd/core client/lib
		find tests/unit tests/sim -name '*_test.c' -printf '%h\n' | sort -r
	} | awk '!seen[$0]++'
}

# One job for each folder. The sources name the programs: the build directory may
# still hold some that were removed.
unit() { # name, build directory [, a test that a program must pass to be run]
	local dir name source program programs
	for dir in $(unit_folders); do
		programs=()
		for source in "$dir"/*_test.c; do
			program=$2/${source%.c}
			[ -x "$program" ] && "${3:-true}" "$program" && programs+=("$program")
		done
		name=${dir#tests/} name=${name#unit/}
		[ ${#programs[@]} -eq 0 ] ||
			tally "$1-${name//\//-}" bash tests/runner/unit.sh "${programs[@]}"
	done
}

system() { # quick|long
	local names
	mapfile -t names < <(system_tests "$1")
	start_system_tests "${names[@]}"
}

compute() { # step|tally, name, command...
	LIMIT_S=$IDLE_LIMIT_S "$1" "$2" "${IDLE[@]}" "${@:3}"
}

quick_waits() {
	lane 3 system quick
	lane 4 unit unit "$B"
}

quick_computes() {
	compute tally sim "$B/raftfs-sim" --seeds 12
	compute step pure "${MAKE[@]}" pure
}

# `make check-mount` runs all of the mount's tests in all modes.
long_waits() {
	system long
	start_in_modes lease-commit outlive outage write_cache
	start_in_modes "commit attr_timeout remote" mount mount_data
	start_in_modes subdir quota
	start_in_modes remote model
	start_in_modes remote-lease-commit-subdir mount_inodes
}

# From 50 seeds on, the simulator also demands that each rule was exercised.
long_computes() {
	compute tally sim-seeds "$B/raftfs-sim" --seeds "$SEEDS"
	compute tally sim-objects "$B/raftfs-sim" --scenario objects --decay-objects --seeds 12
	compute tally sim-copies "$B/raftfs-sim" --scenario copies --seeds 8
	compute tally sim-images "$B/raftfs-sim" --scenario images --seeds 6
	compute tally sim-diverge "$B/raftfs-sim" --scenario diverge --seeds 4
	compute tally sim-sectors "$B/raftfs-sim" --scenario sectors --seeds 4
	compute tally sim-cache "$B/raftfs-sim" --scenario cache --seeds 6
	compute tally sim-owners "$B/raftfs-sim" --scenario owners --seeds 6
	compute tally sim-thin "$B/raftfs-sim" --scenario thin --seeds 2
	compute tally sim-failover "$B/raftfs-sim" --scenario failover --seeds 4
	compute tally clocksim "$B/raftfs-clocksim" --check --seeds 1
	compute tally replay "${MAKE[@]}" replay
	compute step tidy "${MAKE[@]}" tidy
	compute step docs python3 tests/lint/docs.py
	compute step options python3 tests/lint/options.py
	compute step options-test python3 tests/lint/options_test.py
	compute step tidy-test python3 tests/lint/tidy_test.py
	compute step linkcheck-test python3 tests/lint/linkcheck_test.py
	compute step verdicts-test python3 tests/lint/verdicts_test.py
	compute step runner-test python3 tests/runner/runner_test.py
	compute step mutants-apply python3 tests/sim/mutants.py --find
	build build-asan "${ASAN[@]}" unit "$B"/asan/raftfs-{sim,mount} # for the part "builds"
	build build-clang "$B/clang" CC=clang CFLAGS=-O0 all && rm -r "$B/clang"
}

sanitized_mounts() {
	start_in_modes "asan tsan" "${SANITIZED[@]}"
	start_in_modes asan-lease-commit "${GENERAL[@]}"
}

builds_waits() { :; }

builds_computes() {
	build build-asan "${ASAN[@]}" unit "$B"/asan/raftfs-{sim,mount} &&
		build build-tsan-mount "$B/tsan" SAN=thread CFLAGS='-O1 -g1' "$B/tsan/raftfs-mount" ||
		return
	lane "$SANITIZED_JOBS" sanitized_mounts
	unit unit-asan "$B/asan"
	compute tally sim-asan "$B/asan/raftfs-sim" --seeds 12
}

# One test with each counterpart that we ship something for.
real_waits() {
	LIMIT_S=$IDLE_LIMIT_S tally packages env PARTS='package boot' \
		RELEASES="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" bash tests/real/hosts/run.sh
	tally containers-docker bash tests/real/containers/docker_test.sh
	tally image "${MAKE[@]}" check-image
	tally objects-on_off bash tests/real/objects/on_off_test.sh
	tally postgres bash tests/real/postgres_test.sh
	tally containers-csi bash tests/real/containers/csi_test.sh
}

real_computes() {
	local linter
	for linter in $("${MAKE[@]}" linters); do
		compute step "$linter" "${MAKE[@]}" "$linter"
	done
}

deep_waits() { :; }

# ThreadSanitizer has nothing to find in the other programs, and slows their models down.
starts_threads() { nm "$1" | grep -qw pthread_create; } # program

deep_computes() {
	compute step lint-deep "${MAKE[@]}" LINT_DEPTH=deep lint-c
	# Tests of crashes start threads in a forked child.
	export TSAN_OPTIONS="suppressions=$PWD/tests/runner/tsan.txt die_after_fork=0"
	build build-tsan "$B/tsan" SAN=thread CFLAGS='-O1 -g1' unit &&
		unit unit-tsan "$B/tsan" starts_threads
	compute tally fuzz "${MAKE[@]}" SECONDS=20 fuzz
	compute tally sim-long "$B/raftfs-sim" --seed 100000 --seeds 2000
}

priority=()
if build build "$B" all unit; then
	priority=("${IDLE[@]}")
	for part in "${PARTS[@]}"; do
		lane "$JOBS" "${part}_waits"
		lane "$CORES" "${part}_computes"
		wait
	done
fi
verdict
