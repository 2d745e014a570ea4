#!/usr/bin/env bash
# Makes DIR/vmlinuz and DIR/initrd from the kernel of a Debian release. It installs nothing.
# DIR/packages keeps the unpacked files; remove it to get a newer kernel.
#
#	bash tests/real/kernels/image.sh RELEASE DIR [INIT MODULE...]
set -euo pipefail
release=$1
dir=$(realpath -m "$2")
flavour=${FLAVOUR:-amd64} # of the kernel; also arm64 or arm64-16k
packages=$dir/packages
initramfs=$dir/initramfs
# The guest has no modprobe. It loads these at its start, unless they are built in.
MODULES=(virtio_pci virtio_blk virtio_net 9pnet_virtio 9p crc32c_generic ext4 overlay fuse loop
	veth bridge nf_tables nft_numgen sch_netem sch_tbf sch_ingress cls_bpf)
[ $# -le 3 ] || MODULES=("${@:4}")

# shellcheck source=tests/real/kernels/apt.sh
. "$(dirname "$0")/apt.sh"

# Debian's cloud kernel is smaller, but has no 9p.
unpack_packages() {
	apt_use "$dir/apt" "${flavour%-*}" "$release main"
	apt_unpack "$packages" "$(apt_kernel "$flavour")" busybox-static
	rm -rf "$dir/apt"
}

# Copies a module, and lists it after those that it needs.
add_module() { # name
	local file needed copy=$initramfs/modules/${1//-/_}.ko
	[ ! -e "$copy" ] || return 0
	file=$(find "$packages" -name "${1//[-_]/[-_]}.ko*")
	[ -n "$file" ] || return 0
	xz -dcf "$file" >"$copy"
	for needed in $(grep -azoP '^depends=\K.*' "$copy" | tr ',\0' '  '); do
		add_module "$needed"
	done
	echo "${copy#"$initramfs"}" >>"$initramfs/modules/order"
}

[ -d "$packages" ] || unpack_packages
rm -rf "$initramfs"
mkdir -p "$initramfs"/{bin,modules}
for module in "${MODULES[@]}"; do add_module "$module"; done
cp "$(find "$packages" -path '*/bin/busybox')" "$initramfs/bin"
install "${3:-$(dirname "$0")/init.sh}" "$initramfs/init"
busybox=(bin/busybox)
[ "$flavour" = amd64 ] || busybox=(qemu-aarch64 bin/busybox)
(cd "$initramfs" && find . | "${busybox[@]}" cpio -o -H newc -R 0:0 2>/dev/null) >"$dir/initrd"
ln -sf "$packages"/boot/vmlinuz-* "$dir/vmlinuz"
rm -rf "$initramfs"
