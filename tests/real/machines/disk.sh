# The kernels and disks that the guests start from.
# shellcheck shell=bash

make_kernels() {
	local release
	for release in $(printf '%s\n' "${KERNEL_OF[@]}" | sort -u); do
		bash tests/real/kernels/image.sh "$release" "$HOSTS/kernel-$release" tests/real/machines/init.sh \
			virtio_pci virtio_blk virtio_net virtio_console virtio_rng crc32c_generic ext4 fuse \
			autofs4 sch_ingress cls_bpf || return
	done
}

# A bare root with what a machine has, and a container has not. Later runs use it again.
make_machine_root() {
	local packages='systemd-timesyncd udev kmod tzdata'
	! grep -qsxF "$packages" "$HOSTS/machine.packages" || return 0
	make_bare_root && rm -rf "$HOSTS"/machine{,.packages} && cp -a "$HOSTS/bare" "$HOSTS/machine" &&
		DEBIAN_FRONTEND=noninteractive chroot "$HOSTS/machine" sh -ec "apt-get update
			apt-get install --no-install-recommends $packages; apt-get clean; rm -r /var/lib/apt/lists" &&
		echo "$packages" >"$HOSTS/machine.packages"
}

# The guests copy this tree, and compare the copy with the archive.
pack_tree() { # archive
	mkdir "$W/tree" && cp -r docs contrib/examples "$W/tree" &&
		head -c 3000000 /dev/urandom >"$W/tree/large" && ln "$W/tree/large" "$W/tree/linked" &&
		ln -s docs/README.md "$W/tree/symbolic" && chown -R 1234:5678 "$W/tree/examples" &&
		tar -c --numeric-owner -f "$1" -C "$W" tree && mv "$W/tree" "${1%/*}"
}

# systemd-timesyncd keeps Debian's settings. The names of its servers lead to $POOL_ADDRESS.
configure_root() ( # root
	cd "$1" || exit
	{
		echo '127.0.0.1 localhost'
		for n in "${GUESTS[@]}"; do echo "192.0.2.$n n$n"; done
		echo "$POOL_ADDRESS" {0..3}.debian.pool.ntp.org
	} >etc/hosts
	: >etc/resolv.conf
	echo '/dev/vda / ext4 defaults 0 0' >etc/fstab
	mkdir -p var/log/journal etc/systemd/journald.conf.d
	printf '%s\n' '[Journal]' ForwardToConsole=yes TTYPath=/dev/hvc0 >etc/systemd/journald.conf.d/host.conf
	cat >etc/systemd/system/agent.service <<-EOF
		[Service]
		ExecStart=/usr/local/bin/agent.sh
		Environment=HOME=/root
		WorkingDirectory=/root
		RuntimeDirectory=agent
		[Install]
		WantedBy=multi-user.target
	EOF
	# Nobody logs in, and the guests cannot reach Debian.
	chroot . systemctl --quiet mask getty@.service serial-getty@.service apt-daily{,-upgrade}.timer &&
		chroot . systemctl --quiet enable agent systemd-networkd
)

# Each guest has another number of system users, so the user raftfs gets another id on each.
make_disk() { # N root
	echo "n$1" >"$2/etc/hostname"
	printf '%s\n' '[Match]' Type=ether '[Network]' "Address=192.0.2.$1/24" "Gateway=$GATEWAY" \
		LinkLocalAddressing=no >"$2/etc/systemd/network/lan.network"
	chroot "$2" useradd --system "service$1" &&
		mkfs.ext4 -q -E lazy_itable_init=0 -d "$2" "$W/n$1/disk" 8G
}

make_disks() { # the portable tar
	local n root=$W/root
	cp -a "$HOSTS/machine" "$root" && cp "$1" "$root/root" && pack_tree "$root/root/tree.tar" &&
		install tests/real/machines/agent.sh tests/real/hosts/writer.sh "$root/usr/local/bin" &&
		configure_root "$root" || return
	for n in "${GUESTS[@]}"; do
		mkdir "$W/n$n" && make_disk "$n" "$root" || return
	done
	rm -rf "$root"
}
