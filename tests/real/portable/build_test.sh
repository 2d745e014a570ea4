#!/usr/bin/env bash
# For the release check: the portable tar of this architecture in $HOSTS/portable, and a root to test it in.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/../hosts/lib.sh"
# shellcheck source=tests/real/hosts/roots.sh
. tests/real/hosts/roots.sh
OBJECTS=$HOSTS/portable/$(uname -m)/build

rm -rf "$W" "$OBJECTS"
mkdir -p "$W" "$OBJECTS"
must "a bare Debian $RELEASE" make_bare_root
# On Debian 12 the objects of $B were compiled with the same headers, so they only need linking.
! grep -q '^12' /etc/debian_version || copy_objects "$OBJECTS"
must "make portable" env -u MAKEFLAGS make B="$HOSTS" portable ARCHES="$(uname -m)" FORMS=tar
