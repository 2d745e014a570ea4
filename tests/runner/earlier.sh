#!/usr/bin/env bash
# Build the programs of an earlier release, once, into $B/earlier/COMMIT/build.
#
#   B=build bash tests/runner/earlier.sh [COMMIT]     by default, the previous release
set -eu
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh
commit=${1:-$EARLIER}
earlier=${B:-build}/earlier/$commit

if ! git rev-parse --quiet --verify "$commit^{commit}" >/dev/null 2>&1; then
	echo "off: the history of this tree lacks the commit $commit"
	exit 0
fi
mkdir -p "$earlier"
exec 9>"$earlier.lock"
flock 9
[ ! -e "$earlier/built" ] || exit 0
git archive "$commit" | tar -C "$earlier" -xf -
cd "$earlier"
goals=(build/raftfs build/raftfs-{supervisor,timesyncd,raftd,storaged,mount})
! compgen -G '*/monitor/main.c' || goals+=(build/raftfs-monitor)
env -u B -u MAKEFLAGS make -j2 CFLAGS='-O0 -w' "${goals[@]}"
touch built
