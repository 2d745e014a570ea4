#!/usr/bin/env bash
# The tests of a commit, each counted; the last line is the verdict.
#
#   B=build SEEDS=200 bash tests/runner/check.sh [lint] [quick] [long] [builds] [real] [soak] [deep]
#
# The parts run together, in four stages:
#	1. linters
#	2. the build, then deterministic tests beside all other builds
#	3. tests in real time. Nothing compiles beside them, or they would measure the host
#	4. the soak, alone, because it takes a slow program for a hung one
# A job that has passed is recorded in $B/passed, and runs again only if its inputs change.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/runner/reachable.sh
. tests/runner/reachable.sh
run_where_reachable tests/runner/check.sh "$@"
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
RESUME=$B/passed
more_deps=${MORE_DEPS:-}
unset OUTER_INPUTS MORE_DEPS
SEEDS=${SEEDS:-200}
PARTS=("${@:-quick}")
for part in "${PARTS[@]}"; do
	[[ $part =~ ^(lint|quick|long|builds|real|soak|deep)$ ]] && continue
	echo "check.sh: unknown part $part; use lint, quick, long, builds, real, soak or deep" >&2
	exit 2
done
MAKE=(make --no-print-directory WERROR=-Werror B="$B")
ASAN=("$B/asan" 'SAN=address,undefined' CFLAGS='-O1 -g1')
TSAN=("$B/tsan" SAN=thread CFLAGS='-O1 -g1')
IDLE=(nice -n 10)
IDLE_LIMIT_S=3600 # a busy host has little idle time
# The mount's tests that run under sanitizers: as they are, and with lease,commit=5.
SANITIZED=(commit lock_owners mount_data)
GENERAL=(mount_cache mount mount_data mount_inodes whole model)
SANITIZED_JOBS=4
UNIT_JOBS=4 # many wait for the disk
RELEASE=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)

has() { [[ " ${PARTS[*]} " = *" $1 "* ]]; } # part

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
unit() { # name, build directory, a test that a program must pass to be run [, NAME=VALUE]
	local dir name source program programs
	for dir in $(unit_folders); do
		programs=()
		for source in "$dir"/*_test.c; do
			program=$2/${source%.c}
			[ -x "$program" ] && "$3" "$program" && programs+=("$program")
		done
		name=${dir#tests/} name=${name#unit/}
		[ ${#programs[@]} -eq 0 ] ||
			tally "$1-${name//\//-}" env "${@:4}" bash tests/runner/unit.sh "${programs[@]}"
	done
}

compute() { # step|tally, name, command...
	LIMIT_S=$IDLE_LIMIT_S "$1" "$2" "${IDLE[@]}" "${@:3}"
}

# --- 1. linters

lint() {
	local linter
	for linter in $("${MAKE[@]}" linters); do
		LIMIT_S=$IDLE_LIMIT_S step "$linter" "${MAKE[@]}" "$linter"
	done
	wait
	build lint-objects "$B" lint-objects
}

# apt uses only one processor, so it runs beside the linters. MORE_DEPS names targets of make.
install_packages() {
	local target
	for target in $more_deps; do
		"${MAKE[@]}" "$target" || kill -TERM $$
	done
}

# --- 2. deterministic tests, and builds

# From 50 seeds on, the simulator also demands that each rule was exercised.
long_simulations() {
	compute tally sim-seeds "$B/raftfs-sim" --seeds "$SEEDS"
	compute tally sim-objects "$B/raftfs-sim" --scenario objects --decay-objects --seeds 12
	compute tally sim-copies "$B/raftfs-sim" --scenario copies --seeds 8
	compute tally sim-images "$B/raftfs-sim" --scenario images --seeds 6
	compute tally sim-roles "$B/raftfs-sim" --roles --seeds 7 --minutes 2
	compute tally sim-diverge "$B/raftfs-sim" --scenario diverge --seeds 4
	compute tally sim-sectors "$B/raftfs-sim" --scenario sectors --seeds 4
	compute tally sim-cache "$B/raftfs-sim" --scenario cache --seeds 6
	compute tally sim-owners "$B/raftfs-sim" --scenario owners --seeds 6
	compute tally sim-thin "$B/raftfs-sim" --scenario thin --seeds 2
	compute tally sim-failover "$B/raftfs-sim" --scenario failover --seeds 4
	compute tally clocksim "$B/raftfs-clocksim" --check --seeds 1
	compute tally replay "${MAKE[@]}" replay
}

simulations() {
	local first
	if has quick; then
		compute tally sim "$B/raftfs-sim" --seeds 12
		compute step pure "${MAKE[@]}" pure
	fi
	! has long || long_simulations
	if has deep; then
		compute step lint-deep "${MAKE[@]}" LINT_DEPTH=deep lint-c
		compute tally fuzz "${MAKE[@]}" SECONDS=20 fuzz
		for first in {100000..101800..200}; do
			compute tally "sim-$first" "$B/raftfs-sim" --seed "$first" --seeds 200
		done
	fi
}

# These builds wait for downloads.
packages() {
	compute tally package env RELEASE="$RELEASE" bash tests/real/hosts/package_test.sh
	compute tally portable-build env RELEASE=trixie bash tests/real/portable/build_test.sh
	compute step build-image "${MAKE[@]}" image
}

# ThreadSanitizer has nothing to find in the other programs, and slows their models down.
is_concurrent() { nm "$1" | grep -qwE 'pthread_create|timer_create'; } # program

other_builds() {
	if has builds; then
		build build-asan "${ASAN[@]}" unit "$B"/asan/raftfs-{sim,mount} &&
			unit unit-asan "$B/asan" true && compute tally sim-asan "$B/asan/raftfs-sim" --seeds 12 &&
			compute tally sim-roles-asan "$B/asan/raftfs-sim" --roles --seeds 14 --minutes 2
		build build-tsan-mount "${TSAN[@]}" "$B/tsan/raftfs-mount"
	fi
	if has long; then
		build build-clang "$B/clang" CC=clang CFLAGS=-O0 all
		compute step build-earlier bash tests/runner/earlier.sh
	fi
	# Tests of crashes start threads in a forked child.
	! has deep || ! build build-tsan "${TSAN[@]}" unit || unit unit-tsan "$B/tsan" is_concurrent \
		TSAN_OPTIONS="suppressions=$PWD/tests/runner/tsan.txt die_after_fork=0"
}

# --- 3. tests in real time; the longest come first

# One test with each counterpart that we ship something for.
counterparts() {
	tally containers-image bash tests/real/containers/image_test.sh
	tally containers-docker bash tests/real/containers/docker_test.sh
	tally objects-on_off bash tests/real/objects/on_off_test.sh
	tally postgres bash tests/real/postgres_test.sh
	tally containers-csi bash tests/real/containers/csi_test.sh
	tally boot env RELEASE="$RELEASE" bash tests/real/hosts/boot_test.sh
	tally portable-tar env RELEASE=trixie PACKAGES="$B/hosts/trixie/portable" bash tests/real/portable/tar_test.sh
}

# `make check-mount` runs all of the mount's tests in all modes.
other_modes() {
	start_in_modes lease-commit outlive outage write_cache
	start_in_modes "commit attr_timeout remote" mount mount_data
	start_in_modes subdir quota
	start_in_modes remote model
	start_in_modes remote-lease-commit-subdir mount_inodes
}

sanitized_mounts() {
	width=$SANITIZED_JOBS
	start_in_modes "asan tsan" "${SANITIZED[@]}"
	start_in_modes asan-lease-commit "${GENERAL[@]}"
}

real_time() {
	local names
	# Packages and image are made from the whole tree.
	! has real || OUTER_INPUTS=$(python3 tests/runner/inputs.py make) counterparts
	mapfile -t names < <(system_tests "${PARTS[@]}")
	start_system_tests "${names[@]}"
	! has long || other_modes
	! has builds || has_failed 'build-*san*' || sanitized_mounts
}

stage() { # name
	wait
	echo "== $1, from $SECONDS s"
}

priority=()
! has lint || { stage linters && lane "$CORES" lint; }
install_packages
if [ "${PARTS[*]}" != lint ] && stage "builds and deterministic tests" && build build "$B" all unit; then
	priority=("${IDLE[@]}")
	! has quick || lane "$UNIT_JOBS" unit unit "$B" true
	! has real || lane 2 packages
	lane $((CORES + 1)) other_builds
	lane 1 simulations
	stage "tests in real time"
	lane "$JOBS" real_time
	! has soak || { stage soak && tally soak bash tests/real/soak/run.sh --seeds 1 --minutes 3; }
fi
verdict
