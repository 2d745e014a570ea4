#!/usr/bin/env bash
# The portable rpm, by rpm. On Debian its database knows no other package, hence --nodeps.
# shellcheck source=tests/real/portable/lib.sh
. "$(dirname "$0")/lib.sh"
INSTALL='rpm --upgrade --nodeps raftfs-*.rpm'

add_rpm() {
	cp -a "$HOSTS/bare" "$W/host0" &&
		chroot "$W/host0" sh -ec 'apt-get update; apt-get install --no-install-recommends rpm'
}

must "a root with rpm" add_rpm
must "three hosts boot" boot_hosts rpm "$PACKAGES/raftfs-$VERSION-1.$ARCH.rpm" "$W/host0"
refuses 1 'rpm --install raftfs-*.rpm' 'glibc >= 2.34 is needed' && grep -qF 'libssl.so.3()(64bit)' "$W/err"
ok "it declares what it takes from the host" $?
check_refusals "$INSTALL"
follow_readme "$INSTALL"
check_files
must "rpm verifies the files" on 1 'rpm --verify --nodeps raftfs'
check_upgrade "$INSTALL"
check_removal 'rpm --erase raftfs' "$INSTALL"
check_beside_tar "$INSTALL" 'rpm --erase raftfs'
