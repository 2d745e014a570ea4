# The root file systems that the hosts start from.
# shellcheck shell=bash

make_bare_root() {
	[ ! -d "$HOSTS/bare" ] || return 0
	local mirror
	mirror=$(sh tests/runner/mirror.sh) || return
	debootstrap --variant=minbase --include=systemd-sysv,dbus "$RELEASE" "$W/bare" "$mirror" || return
	{
		apt-config dump | grep -E '^Acquire::(https?::Proxy|Check-)'
		echo 'Acquire::Retries "3"; APT::Get::Assume-Yes "true";'
		echo 'Binary::apt::APT::Keep-Downloaded-Packages "true";'
		echo 'DPkg::Options { "--force-confold"; "--force-unsafe-io"; };'
	} >"$W/bare/etc/apt/apt.conf.d/unattended"
	rm -f "$W"/bare/var/cache/apt/archives/*.deb "$W/bare/var/lib/dbus/machine-id"
	: >"$W/bare/etc/machine-id"
	mv "$W/bare" "$HOSTS/bare"
}

# The other hosts have no route to Debian, so apt's cache gets what they install.
fill_cache() { # root
	cp -a "$HOSTS/bare" "$1" && cp -a "$HOSTS/new" "$1/tmp/new" &&
		chroot "$1" sh -ec 'apt-get update
			apt-get install --download-only fscrypt logrotate openssh-server plocate /tmp/new/*.deb' &&
		rm -r "$1/tmp/new"
}

keep_packages() { # checkout name
	mkdir "$HOSTS/$2" && cp "$W/host0/root/$1"/build/package/*.deb "$HOSTS/$2" &&
		rm -f "$HOSTS/$2"/*dbgsym*
}
