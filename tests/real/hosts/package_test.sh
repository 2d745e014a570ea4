#!/usr/bin/env bash
# In place of build_test.sh: packages that this host builds, for its own release.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/roots.sh
. tests/real/hosts/roots.sh

rm -rf "$W" "$HOSTS"/{new,fresh}
mkdir -p "$W/objects" "$HOSTS/new"
must "a bare Debian $RELEASE" make_bare_root
# Objects that have the hardening of a package only need linking.
[[ ${CFLAGS:-} != *-D_FORTIFY_SOURCE* ]] || copy_objects "$W/objects"
must "make package" env -u MAKEFLAGS XZ_OPT=-0 DEB_CFLAGS_APPEND=-g0 DEB_BUILD_OPTIONS=noautodbgsym \
	nice -n 5 make B="$W" COMPILED="$W/objects" package
must "the packages are there" cp "$W"/package/*.deb "$HOSTS/new"
must "apt finds what they need" fill_cache "$HOSTS/fresh"
