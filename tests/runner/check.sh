#!/usr/bin/env bash
# Runs the jobs of some tiers or parts of catalog.py; the last line is the verdict.
#
#   B=build SEEDS=200 [ONLY=PATTERNS] bash tests/runner/check.sh TIER|PART...
#
# The jobs run in four stages:
#	1. linters
#	2. the build, then deterministic tests beside all other builds
#	3. tests in real time. Nothing compiles beside them, or they would measure the host
#	4. jobs that need the whole host, such as the soak, which takes a slow program for a hung one
# A job that has passed is recorded in $B/passed, and runs again only if its inputs change.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/runner/reachable.sh
. tests/runner/reachable.sh
run_where_reachable tests/runner/check.sh "$@"
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
[ $# -gt 0 ] || set -- quick
plan=$(python3 tests/runner/plan.py --only "${ONLY:-}" "$@") || exit 2
unset OUTER_INPUTS ONLY TIER MAKEFLAGS

RESUME=$B/passed
case $1 in
ci) allowed_minutes=45 ;;
release) allowed_minutes=120 failures_last=1 ;;
campaign) RESUME= ;;
esac
# Line numbers are enough for a report, and the build is faster.
# The rest is the packages' hardening: the tests run it, and the packages reuse the objects.
[[ ! $1 =~ ^(ci|release|campaign)$ ]] ||
	export CFLAGS='-O2 -g1 -D_FORTIFY_SOURCE=2 -fstack-protector-strong -Wformat-security'

MAKE=(make --no-print-directory WERROR=-Werror B="$B")
BUILD_LIMIT_S=3600 # a busy host has little idle time
SANITIZED_JOBS=4
UNIT_JOBS=4 # many wait for the disk
# shellcheck disable=SC2034 # the commands of the plan use them
{
	SEEDS=${SEEDS:-200}
	VERSION_SEED=$("${MAKE[@]}" version-seed)
	DEBIAN_RELEASE=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
}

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
	RESUME='' LIMIT_S=$BUILD_LIMIT_S step "$1" "${priority[@]}" "${MAKE[@]}" -j"$CORES" B="$2" "${@:3}"
	wait $!
	! has_failed "$1" && touch "$2/checked"
}

install_packages() { "${MAKE[@]}" "$1" || kill -TERM $$; } # target of make

has_jobs() { grep -qP "^($1)\t" <<<"$plan"; } # lanes, with | between
run() { eval "$(sed -n "s/^$1\t//p" <<<"$plan")"; } # lane

lint() {
	run lint
	wait
	run objects
}

real_time() {
	# Packages and image are made from the whole tree.
	! has_jobs counterparts || OUTER_INPUTS=$(python3 tests/runner/inputs.py make) run counterparts
	run real-time
	width=$SANITIZED_JOBS
	run sanitized
}

stage() { # name, lanes
	wait
	! has_jobs "$2" || echo "== $1, from $SECONDS s"
}

priority=()
stage linters lint
lane "$CORES" lint
run install # apt uses only one processor, so it runs beside the linters
stage "builds and deterministic tests" build
if run build; then
	priority=(nice -n 10)
	lane "$UNIT_JOBS" run unit
	lane 2 run packages
	lane $((CORES + 1)) run builds
	lane 1 run simulations
	stage "tests in real time" 'counterparts|real-time|sanitized'
	lane "$JOBS" real_time
	stage "jobs that run alone" alone
	run alone
fi
verdict
