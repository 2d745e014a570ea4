#!/usr/bin/env bash
# Builds the packages of the release $EARLIER for upgrade_test.sh, on the host of build_test.sh.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/roots.sh
. tests/real/hosts/roots.sh
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh

need_earlier_commit
rm -rf "$W" "$HOSTS/earlier-$EARLIER"
mkdir -p "$W"
must "the part \"build\" has left its host" cp -a "$HOSTS/builder" "$W/host0"
must "the host boots" boot 0
# Early releases turn warnings into errors, and newer compilers warn more.
must "make package of $EARLIER" on 0 "git clone --no-checkout /srv/raftfs.git earlier; cd earlier
	git checkout $EARLIER
	DEB_CFLAGS_APPEND='-Wno-error -g0 -O1' DEB_BUILD_OPTIONS=noautodbgsym make package"
must "its packages are there" keep_packages earlier "earlier-$EARLIER"
must "the host powers off" shut_down 0 poweroff
