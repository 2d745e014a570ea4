#!/usr/bin/env bash
# Tests the portable packages for arm64 under emulation. Only a guest kernel has seccomp,
# FUSE and other page sizes, so qemu-user runs just the unit tests.
#
#	RELEASES  bookworm: Linux 6.1 with pages of 4 KiB; trixie: 6.12 with 16 KiB
#	FORMS     of the package; the first one also gets the tests of clusters and mounts
#	UNITS     a regular expression for the paths of unit tests
#
# $B/arm64/RELEASE/share/output shows how far a guest has come.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../../system/lib/small.sh"
# shellcheck source=tests/real/arm64/lib.sh
. tests/real/arm64/lib.sh
ROOT=$B/portable/aarch64/root
OUT=$B/portable/aarch64/build
PROGRAMS=("$OUT"/tests/system/programs/{content,mapped,sickdisk,written})
declare -A PAGE_BYTES=([bookworm]=4096 [trixie]=16384)
# These tests depend on the processor: byte layouts, checksums, atomics, arithmetic.
UNITS=${UNITS:-tests/unit/(common|shm)/}

# The tests are linked with the objects of the packages.
build_tests() { # target...
	local libs=$ROOT/usr/lib/aarch64-linux-gnu include=$ROOT/usr/include
	env -u MAKEFLAGS make -s -j"${JOBS:-2}" B="$OUT" CFLAGS=-O2 AR=aarch64-linux-gnu-ar \
		CC="aarch64-linux-gnu-gcc --sysroot=$ROOT -isystem $include/aarch64-linux-gnu -isystem $include" \
		LDFLAGS="-B$libs -Wl,-rpath,/usr/lib/raftfs,-rpath-link,$libs" "$@"
}

fill_share() { # release directory
	rm -rf "$2"
	mkdir -p "$2"
	cp tests/real/arm64/{guest,lib}.sh "${PROGRAMS[@]}" "$2"
	find "$B/portable" -maxdepth 1 -regex ".*/raftfs.$VERSION-.*\(aarch\|arm\)64\..*" -exec cp {} "$2" \;
	echo "W=${W@Q} exec bash /share/guest.sh ${PAGE_BYTES[$1]} $FORMS" >"$2/job"
	export_cluster "$W/of-host" "$2/of-host.tar"
}

check_guest() { # release
	local line share=$B/arm64/$1/share
	step "$1: packages and a cluster for the guest" fill_share "$1" "$share"
	rm "$W/err"
	while IFS= read -r line; do
		case $line in
		ok:*) ok "$1: ${line#ok: }" 0 ;;
		'not ok:'*) ok "$1: ${line#not ok: }" 1 ;;
		*) echo "$line" ;;
		esac
	done < <(bash tests/real/arm64/machine.sh "$1" "${share%/*}" </dev/null)
	step "$1: the guest came to its end" test -e "$share/finished"
	step "$1: its cluster continues on this host" import_cluster "$W/of-guest" "$share/of-guest.tar"
	step "$1: no daemon of it died" stop_cluster "$W/of-guest"
	rm -rf "$W/of-guest"
}

mapfile -t units < <(find tests -name '*_test.c' | sort | sed 's/\.c$//' |
	grep -E "$UNITS")
[ ${#units[@]} -gt 0 ] || ok "UNITS=$UNITS names a test" 1
step "the tests build for arm64" build_tests "${PROGRAMS[@]}" "${units[@]/#/$OUT/}"
[ "$failed" = 0 ] || exit

# qemu looks for each path below -L first, so the root's empty /tmp must not be there.
mkdir "$W/prefix" && ln -s "$ROOT/usr/lib" "$W/prefix/lib"
for unit in "${units[@]}"; do
	step "$unit" timeout 900 qemu-aarch64 -L "$W/prefix" "$OUT/$unit"
done
for release in ${RELEASES-bookworm trixie}; do
	if [ "$(id -u)" = 0 ]; then check_guest "$release"; else skip "$release" "a guest's files need root"; fi
done
