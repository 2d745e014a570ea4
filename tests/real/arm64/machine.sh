#!/usr/bin/env bash
# Boots Debian for arm64 with systemd in qemu. The guest mounts DIR/share at /share, runs
# the script "job" there, and powers off. This prints the job's output; DIR/console has the rest.
#
#	bash tests/real/arm64/machine.sh bookworm|trixie DIR
set -euo pipefail
release=$1 dir=$2 root=$2/root
case $release in
bookworm) flavour=arm64 cpu=cortex-a72 ;;   # 4 KiB, and the processor of a Raspberry Pi 4
trixie) flavour=arm64-16k cpu=cortex-a76 ;; # as a Raspberry Pi 5
esac
PACKAGES=(base-files base-passwd bash coreutils dash dbus diffutils dpkg e2fsprogs findutils grep gzip
	libc-bin mount procps rpm sed systemd-sysv tar util-linux)

# The packages are only unpacked, because their scripts cannot run on this host.
configure_root() {
	local file version
	for file in passwd group; do cp "$root/usr/share/base-passwd/$file.master" "$root/etc/$file"; done
	echo guest >"$root/etc/hostname"
	: >"$root/etc/machine-id"
	mkdir -p "$root"/{mnt,share,var/lib/dpkg/{info,updates}}
	for file in "$root"/packages/*; do
		read -r version <"$file"
		: >"$root/var/lib/dpkg/info/${file##*/}.list"
		printf '%s\n' "Package: ${file##*/}" "Version: $version" 'Status: install ok installed' \
			'Architecture: arm64' 'Maintainer: Debian' 'Description: unpacked' ''
	done >"$root/var/lib/dpkg/status"
	cat >"$root/etc/systemd/system/job.service" <<-EOF
		[Unit]
		Wants=basic.target
		SuccessAction=poweroff-immediate
		FailureAction=poweroff-immediate
		[Service]
		ExecStartPre=mount -t 9p -o trans=virtio,msize=512000 share /share
		ExecStart=sh -c 'bash /share/job >>/share/output 2>&1'
	EOF
}

bash contrib/portable/sysroot.sh "$release" arm64 "$root" "${PACKAGES[@]}"
configure_root
FLAVOUR=$flavour bash tests/real/kernels/image.sh "$release" "$dir"
mkdir -p "$dir/files"
touch "$dir/files/boot"
trap 'cat "$dir/share/output"; rm -f "$dir/disk"' EXIT
/usr/sbin/mkfs.ext4 -qF -E lazy_journal_init=1 -d "$dir/files" "$dir/disk" 16G >/dev/null

# By -icount the guest's clock counts instructions: a slow host causes no timeout.
# With norandmaps, qemu can reuse its translation of a program.
options='quiet panic=-1 preempt=full mitigations=off nokaslr norandmaps cryptomgr.notests init_on_alloc=0'
timeout --foreground 7200 qemu-system-aarch64 -M virt -cpu "$cpu" -icount shift=0 -m 3072 \
	-nodefaults -display none -no-reboot -serial "file:$dir/console" \
	-virtfs "local,path=$root,mount_tag=host,readonly=on,security_model=none" \
	-virtfs "local,path=$dir/share,mount_tag=share,security_model=none" \
	-drive "file=$dir/disk,format=raw,if=virtio,cache=unsafe" -kernel "$dir/vmlinuz" \
	-initrd "$dir/initrd" -append "$options systemd.unit=job.service systemd.firstboot=off"
