#!/usr/bin/env bash
# Packs DIR/files, the tree of tree.sh. The packages go into the parent of DIR.
#
#   pack.sh x86_64|aarch64 DIR VERSION REVISION tar|deb|rpm...
set -euo pipefail
umask 022
arch=$1 dir=$(realpath "$2") version=$3 revision=$4
here=$(realpath "$(dirname "$0")") out=$(dirname "$2") stage=$dir/stage
declare -A DEBIAN_ARCH=([x86_64]=amd64 [aarch64]=arm64)
HOOK=/usr/libexec/raftfs/package-hook
SUMMARY='strongly consistent, replicated file system and cluster clock'
ABOUT='All of raftfs, with private libraries, for Linux 5.10 or later with systemd.'

system_check() { sed "s/@ARCH@/$arch/; s/@FORM@/$1/" "$here/check-system"; } # form

pack_tar() {
	local top=raftfs-$version-$arch
	package=$top.tar.gz
	mkdir "$top"
	cp -a "$dir/files" "$top"
	install "$here/install" "$top"
	system_check tar >"$top/check-system"
	sed "s/@VERSION@/$version/" "$here/uninstall" >uninstall
	install uninstall "$top/files/usr/sbin/raftfs-uninstall"
	ln -s files/usr/sbin/raftfs-uninstall "$top/uninstall"
	(cd "$top/files" && find . -type f -exec sha256sum {} +) | sort -k 2 >"$top/SHA256SUMS"
	# The uninstaller comes first, so that it can undo an interrupted installation.
	echo /usr/sbin/raftfs-uninstall >"$top/FILES"
	find "$top/files" ! -type d ! -name raftfs-uninstall -printf '/%P\n' | sort >>"$top/FILES"
	tar --owner=0 --group=0 --sort=name -czf "$package" "$top"
}

# The package has the name of the native one, so that apt upgrades that one to it.
pack_deb() {
	local full=$version-$revision+portable
	local parts='raftfs-client, libraftfs0, libraftfs-dev'
	package=raftfs_${full}_${DEBIAN_ARCH[$arch]}.deb
	cp -a "$dir/files" deb
	cp deb/usr/share/doc/raftfs/{LICENSE,copyright}
	mkdir DEBIAN
	cat >DEBIAN/control <<-EOF
		Package: raftfs
		Version: $full
		Architecture: ${DEBIAN_ARCH[$arch]}
		$(sed '/^$/q' "$here/../../debian/control" | grep -E '^(Maintainer|Section|Priority):')
		Installed-Size: $(du -sk deb | cut -f 1)
		Pre-Depends: systemd
		Depends: libc6 (>= 2.34), libssl3t64 | libssl3, libmount1, libzstd1, zlib1g
		Recommends: ca-certificates, fuse3, tzdata
		Provides: ${parts//,/ (= $full),} (= $full)
		Conflicts: $parts
		Replaces: $parts
		Description: $SUMMARY
		 $ABOUT
	EOF
	find deb/etc -type f -printf '/etc/%P\n' >DEBIAN/conffiles
	(cd deb && find usr -type f -exec md5sum {} +) >DEBIAN/md5sums
	system_check deb >DEBIAN/preinst
	chmod 755 DEBIAN/preinst
	for script in postinst prerm postrm; do install "$here/deb-script" DEBIAN/$script; done
	mv DEBIAN deb
	dpkg-deb --root-owner-group -Zgzip --build deb "$package" >/dev/null
}

# The package owns no directory of the system: on Fedora, /usr/sbin is a link.
pack_rpm() {
	package=raftfs-$version-$revision.$arch.rpm
	cat >raftfs.spec <<-EOF
		Name: raftfs
		Version: $version
		Release: $revision
		Summary: $SUMMARY
		License: BSD-2-Clause, and those in /usr/share/doc/raftfs/libraries
		AutoReqProv: no
		Requires(pre): coreutils systemd
		Requires: glibc >= 2.34 /usr/bin/awk util-linux
		Requires: $(printf 'lib%s()(64bit) ' {ssl,crypto}.so.3 {mount,z,zstd}.so.1)
		Recommends: ca-certificates fuse3 tzdata
		Provides: libraftfs.so.0()(64bit) libraftfs-clock.so.0()(64bit)
		%description
		$ABOUT
		%install
		cp -a $dir/files/. %{buildroot}
		%pre
		$(system_check rpm | sed 's/%/%%/g')
		%post
		if [ "\$1" = 1 ]; then $HOOK installed; else $HOOK upgraded; fi || true
		%preun
		[ "\$1" != 0 ] || $HOOK removing
		%postun
		ldconfig
		[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
		%files
		$(cd "$dir/files" && find . -type d -path '*raftfs*' -printf '%%dir /%P\n' -o -type d -o \
			-path './etc/*' -printf '%%config(noreplace) /%P\n' -o \
			-path '*/libraries/*' -printf '%%license /%P\n' -o -printf '/%P\n')
	EOF
	rpmbuild --quiet -bb --target "$arch-linux" -D "_topdir $stage" -D "_rpmdir $stage" \
		-D "_dbpath $stage/db" -D "_rpmfilename $package" -D '_buildhost localhost' \
		-D '_build_id_links none' -D '__os_install_post %{nil}' -D 'debug_package %{nil}' \
		-D '_binary_payload w6.gzdio' raftfs.spec >/dev/null
}

for form in "${@:5}"; do
	rm -rf "$stage"
	mkdir "$stage"
	(cd "$stage"; "pack_$form"; mv "$package" "$dir/.."; echo "$out/$package")
done
rm -rf "$stage"
