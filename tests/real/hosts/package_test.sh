#!/usr/bin/env bash
# In place of build_test.sh: packages that this host builds, for its own release.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/roots.sh
. tests/real/hosts/roots.sh

rm -rf "$W" "$HOSTS"/{new,old,fresh}
mkdir -p "$W" "$HOSTS/new"
must "a bare Debian $RELEASE" make_bare_root
must "make package" env -u MAKEFLAGS DEB_CFLAGS_APPEND=-g0 DEB_BUILD_OPTIONS=noautodbgsym \
	nice -n 5 make B="$W" package
must "the packages are there" cp "$W"/package/*.deb "$HOSTS/new"
must "apt finds what they need" fill_cache "$HOSTS/fresh"
