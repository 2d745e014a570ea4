#!/usr/bin/env bash
# The packages and the mount's tests on the kernel of a Debian release, in a virtual
# machine. KERNEL_TESTS may name other system tests.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"

if [ "$(uname -m)" != x86_64 ]; then
	skip "the kernel of Debian $RELEASE" "the virtual machine is x86-64"
	exit
fi
# Tests that move more data exceed the time limits of requests on an emulated processor.
tests=${KERNEL_TESTS:-mount_data umount mount_options file_time mount_cache lock_owners fstab}
root=$W/host0
options="root=/dev/vda rw console=ttyS0 quiet panic=-1 mitigations=off tsc=reliable"
# A plain processor is emulated much faster.
machine=(-accel tcg -cpu Westmere)
! grep -qwE "vmx|svm" /proc/cpuinfo || machine=(-accel kvm "${machine[@]}")

run_guest() { # name of the boot
	timeout --foreground 3300 qemu-system-x86_64 "${machine[@]}" -smp 2 -m 4096 \
		-display none -nic none -no-reboot -serial "file:$W/console-$1" -serial "file:$W/$1" \
		-drive "file=$W/disk,format=raw,if=virtio,cache=unsafe" \
		-kernel "$root"/boot/vmlinuz-* -initrd "$root"/boot/initrd.img-* \
		-append "$options systemd.wants=guest.service" \
		2>"$W/qemu.log"
	ok "the $1 boot ends in a power-off" $?
	tr -d '\r' <"$W/$1" >"$W/$1.log"
	grep -E '^(Linux|ok:|not ok:|off|FAILED)' "$W/$1.log" >"$W/results"
	count_results "$W/results"
	tail -n 1 "$W/$1.log" | grep -qE '^[1-9][0-9]* passed, 0 failed'
	ok "its script ran to the end" $?
}

rm -rf "$W"
mkdir -p "$W"
cp -a "$HOSTS/builder" "$root"
cp -a "$HOSTS/new" "$root/root/new"
must "the host boots" boot 0
must "a kernel, the packages and the test programs" on 0 'apt-get install ./new/raftfs[_-]*.deb
	cd raftfs; rm -rf run build/package
	sh tests/runner/deps.sh linux-image-cloud-amd64 udev libcmocka-dev python3 iproute2 nftables \
		acl attr libcap2-bin strace rsync openssl
	make -j2 all; apt-get clean'
must "the host powers off" shut_down 0 poweroff

cat >"$root/etc/systemd/system/guest.service" <<-EOF
	[Unit]
	After=multi-user.target
	SuccessAction=poweroff
	FailureAction=poweroff
	[Service]
	WorkingDirectory=/root/raftfs
	Environment=HOME=/root JOBS=2
	ExecStart=bash tests/real/hosts/guest.sh $tests
	StandardOutput=append:/dev/ttyS1
EOF
must "a disk image" mkfs.ext4 -q -d "$root" "$W/disk" 16G
run_guest first
run_guest second
rm "$W/disk"
