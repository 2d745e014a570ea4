#!/usr/bin/env bash
# Prepares a guest with OpenZFS and LVM, and installs nothing on this host. DIR gets Debian's kernel,
# an initrd with the modules of ZFS, and the programs in tools. Remove DIR to get newer ones.
# The packages are those of the host's release, because they need its compiler and its libraries.
#
#	bash tests/real/pools/build.sh DIR
set -euo pipefail
dir=$(realpath -m "$1")
# shellcheck source=tests/real/kernels/apt.sh
. "$(dirname "$0")/../kernels/apt.sh"
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
zfs_release=$release
[ "$release" != bookworm ] || zfs_release=bookworm-backports # OpenZFS 2.3, as in Proxmox VE 9

needs_of() { apt_own cache depends "$1" | awk -v re="$2" '$1 == "Depends:" && $2 ~ re { print $2 }'; } # package pattern

unpack_packages() {
	local kernel headers
	rm -rf "$dir"
	apt_use "$dir/apt" amd64 "$release main" "$zfs_release contrib"
	kernel=$(apt_kernel amd64)
	headers=${kernel/image/headers}
	apt_unpack "$dir/packages" "$kernel" busybox-static
	# shellcheck disable=SC2046 # lists of packages
	apt_unpack "$dir/tools" zfsutils-linux $(needs_of zfsutils-linux 'linux$') \
		lvm2 dmsetup $(needs_of lvm2 '^lib(aio|devmapper|edit)') libdevmapper1.02.1
	# shellcheck disable=SC2046
	apt_unpack "$dir/sources" zfs-dkms "$headers" $(needs_of "$headers" '^linux-(headers|kbuild)')
	rm -rf "$dir/apt"
}

# The options only shorten the build: little optimisation, no debug data, no objtool.
build_modules() {
	local objects common
	objects=$(echo "$dir"/sources/usr/src/linux-headers-*-amd64)
	common=$(echo "$dir"/sources/usr/src/linux-headers-*-common)
	sed -i -E "s|([ =])/usr/src/|\1$dir/sources/usr/src/|" "$objects/Makefile"
	cd "$dir"/sources/usr/src/zfs-*
	export MAKEFLAGS='OBJECT_FILES_NON_STANDARD=y CONFIG_DEBUG_INFO_BTF_MODULES='
	[ -e zfs_config.h ] || KCFLAGS=-g0 TEST_JOBS=${JOBS:-$(nproc)} ./configure --with-config=kernel \
		--with-linux="$common" --with-linux-obj="$objects" --disable-dependency-tracking
	KCFLAGS='-O1 -g0' make -C module -j"${JOBS:-$(nproc)}"
	cp module/{spl,zfs}.ko "$dir/packages"
}

[ -d "$dir/sources" ] || unpack_packages
if [ ! -e "$dir/packages/zfs.ko" ]; then
	echo "building the modules of ZFS; the log is $dir/build.log"
	(build_modules) >"$dir/build.log" 2>&1
fi
kernels=$(dirname "$0")/../kernels
bash "$kernels/image.sh" "$release" "$dir" "$kernels/init.sh" virtio_pci virtio_blk 9pnet_virtio 9p \
	crc32c_generic ext4 overlay fuse veth bridge nf_tables dm_thin_pool zfs
