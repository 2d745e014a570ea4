#!/usr/bin/env bash
# The portable deb, by apt.
# shellcheck source=tests/real/portable/lib.sh
. "$(dirname "$0")/lib.sh"
INSTALL='apt install --no-install-recommends ./raftfs_*portable*.deb'

must "three bare hosts boot" boot_hosts deb \
	"$PACKAGES/raftfs_$VERSION-1+portable_$(dpkg --print-architecture).deb" "$HOSTS/bare"
check_refusals "$INSTALL"
follow_readme "$INSTALL"
check_files
check_upgrade "$INSTALL"
check_removal 'apt remove raftfs' "$INSTALL"
check_beside_tar "$INSTALL" 'apt purge raftfs'
