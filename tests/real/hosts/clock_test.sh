#!/usr/bin/env bash
# A host without chrony boots an hour off, and the packages set its clock: first as a
# single host, then as a node. The clock is that of a virtual machine with the kernel of
# the release. Its NTP server runs here, in a network namespace.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

if [ "$(uname -m)" != x86_64 ]; then
	skip "the host's clock on Debian $RELEASE" "the virtual machine is x86-64"
	exit
fi
root=$W/host1
kernel=$B/kernels/$RELEASE
options="console=ttyS0 quiet panic=-1 mitigations=off tsc=reliable cryptomgr.notests"
options+=" systemd.getty_auto=0 systemd.wants=guest.service"
machine=(-accel tcg -cpu Westmere)
! grep -qwE "vmx|svm" /proc/cpuinfo || machine=(-accel kvm "${machine[@]}")

# The host has no chrony to disable, and is not booted yet. The guest runs the last command.
enable=$(manual_block CHRONY.md 'Replace chrony' 2 | sed -n '/^systemctl enable/s/ --now//p')

make_root() {
	cp -a "$HOSTS/fresh" "$root" && cp "$HOSTS"/new/raftfs[_-]*.deb "$root/root" &&
		cp tests/real/hosts/clock_guest.sh "$root/root" &&
		chroot "$root" sh -ec 'DEBIAN_FRONTEND=noninteractive apt-get install /root/*.deb' &&
		chroot "$root" sh -ec "$enable" &&
		mkdir -p "$root/etc/raftfs" "$W/files" && touch "$W/files/boot" &&
		mkfs.ext4 -q -d "$W/files" "$W/disk" 4G
}

# Puts this machine's time before each line of the guest.
stamp_lines() {
	local line
	while IFS= read -r line; do echo "$EPOCHSECONDS ${line%$'\r'}"; done
}

# The guest's lines "time NAME SECONDS", compared with their arrival here.
was_off_by() { # name seconds
	awk -v name="$1" -v off="$2" '$2 == "time" && $3 == name { d = $4 - $1 - off; seen = 1 }
		END { exit !(seen && d > -60 && d < 60) }' "$W/lines"
}

world 1
must "a kernel" bash tests/real/kernels/image.sh "$RELEASE" "$kernel"
must "a root with the packages" make_root
# The block of the manual. qemu shows its own loopback address as 10.0.2.2.
manual_block CHRONY.md 'Replace chrony' 1 |
	sed 's/servers = .*/servers = "10.0.2.2"/' >"$root/etc/raftfs/raftfs.conf"
cat >"$root/etc/systemd/system/guest.service" <<-EOF
	[Unit]
	After=multi-user.target
	SuccessAction=poweroff-force
	FailureAction=poweroff-force
	[Service]
	ExecStart=bash /root/clock_guest.sh
	StandardOutput=append:/dev/ttyS1
EOF

nsenter --net="/run/netns/$NS-n1" python3 tests/system/clock/ntp.py serve 127.0.0.1 123 0 &
in_node 1 timeout --foreground 1200 qemu-system-x86_64 "${machine[@]}" -m 1024 -nodefaults \
	-display none -no-reboot -serial "file:$W/console" -serial stdio \
	-nic user,ipv6=off,model=virtio-net-pci -rtc "base=$(date -u -d '-1 hour' +%FT%T)" \
	-virtfs "local,path=$root,mount_tag=host,readonly=on,security_model=none" \
	-drive "file=$W/disk,format=raw,if=virtio,cache=unsafe" \
	-kernel "$kernel/vmlinuz" -initrd "$kernel/initrd" -append "$options" \
	2>"$W/qemu.log" </dev/null | stamp_lines >"$W/lines"
sed 's/^[0-9]* //' "$W/lines" >"$W/results"
count_results "$W/results"
was_off_by boot -3600
ok "the host booted an hour behind" $?
was_off_by single 0
ok "a single host has the right time at time-sync.target" $?
was_off_by set 3600
ok "its clock was then set an hour ahead" $?
was_off_by node 0
ok "a node has the right time again" $?
rm "$W/disk"
