#!/usr/bin/env bash
# The Debian packages: clean by lintian, installed into a bare root, used there
# without this tree, deployed on four hosts, upgraded, removed and purged.
# shellcheck source=tests/system/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/system/deploy.sh
. tests/system/deploy.sh

world 4
if ! sh tests/deps.sh debhelper dpkg-dev fakeroot lintian debootstrap >"$W/deps" 2>&1; then
	echo "off: $TEST needs packages from Debian"
	exit 0
fi
make B="$B" package >"$W/package.log" 2>&1
status=$?
ok "make package" $status
[ $status -eq 0 ] || { tail -n 20 "$W/package.log"; exit 1; }
lintian --allow-root "$B"/package/*.changes | tee "$W/lintian"
[ ! -s "$W/lintian" ]
ok "lintian finds nothing" $?

# --- a bare root
root=$W/root
mirror=$(apt-cache policy base-files | grep -oE 'https?://[^ ]+' | head -n 1)
debootstrap --variant=minbase bookworm "$root" "$mirror" >"$W/debootstrap.log" 2>&1
status=$?
ok "a bare Debian" $status
[ $status -eq 0 ] || { tail -n 5 "$W/debootstrap.log"; exit 1; }
rm "$root/etc/apt/sources.list"
cp -a /etc/apt/. "$root/etc/apt/"
# /dev and /proc are there only for the command: the root can be deleted safely.
# shellcheck disable=SC2016 # for the inner shell
enter='exec chroot "$0" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
	DEBIAN_FRONTEND=noninteractive "$@"'
in_root() {
	unshare --mount --propagation private sh -euc "
		mount --rbind /dev \"\$0/dev\"
		mount --rbind /proc \"\$0/proc\"
		$enter" "$root" "$@"
}
# With a network and processes of its own, which end with the command.
alone_in_root() {
	unshare --mount --propagation private --net --pid --fork --kill-child sh -euc "
		ip link set lo up
		mount --rbind /dev \"\$0/dev\"
		mount -t proc proc \"\$0/proc\"
		$enter" "$root" "$@"
}

# --- three nodes and a remote client, by the book
mkdir "$root/packages"
cp "$B"/package/*.deb "$root/packages/"
echo 'APT::Get::Assume-Yes "true"; APT::Install-Recommends "false";' \
	>"$root/etc/apt/apt.conf.d/unattended"
{
	in_root sh -c "apt-get update && cd /packages && $(install_line raftfs-client)" &&
		make_host 4 "$root" &&
		in_root sh -c "cd /packages && $(install_line raftfs) && apt-get install logrotate" &&
		make_host 1 "$root" --link && make_host 2 "$root" --link &&
		make_host 3 "$root" --link
} >"$W/install.log" 2>&1
status=$?
ok "the packages are installed on four hosts" $status
[ $status -eq 0 ] || { tail -n 10 "$W/install.log"; exit 1; }
if [ -c /dev/fuse ]; then
	follow_deploy
	use_deployment
fi
for n in 4 3 2 1; do crash $n; done
[ "$failed" -gt 0 ] || rm -rf "$W"/host?

install_packages() { # directory of packages
	rm -rf "$root/packages"
	mkdir "$root/packages"
	cp "$1"/*.deb "$root/packages/"
	rm -f "$root"/packages/*dbgsym*
	# shellcheck disable=SC2016 # for the inner shell
	in_root sh -c 'apt-get update -qq && apt-get install -y -qq \
		--no-install-recommends /packages/*.deb'
}
install_packages "$B/package" >"$W/install.log" 2>&1
status=$?
ok "apt install ./*.deb" $status
[ $status -eq 0 ] || { tail -n 10 "$W/install.log"; exit 1; }

# --- the main job, as somebody does it who has only the packages
use() { # shell commands, with a node of their own
	alone_in_root sh -euc "
		export RAFTFS_SOCKET=/run/raftfs/files.sock
		raftfs-supervisor 2>/var/log/raftfs.log & node=\$!
		for _ in \$(seq 300); do raftfs ls / >/dev/null 2>&1 && break; sleep 0.2; done
		$1
		kill \$node; wait \$node"
}
conf=$root/etc/raftfs/raftfs.conf
in_root raftfs keygen /etc/raftfs/node.key >"$W/key"
status=$?
ok "raftfs keygen" $status
key=$(grep -oE '[A-Za-z0-9+/]{43}=' "$W/key")
sed -i -e '/^node "n2"/,/^}/d' -e '/^node "n3"/,/^}/d' \
	-e "s|key = \"AAAA.*|key = \"$key\"|" -e 's/192.0.2.1/127.0.0.1/' "$conf"
alone_in_root raftfs-supervisor -t
ok "the configuration that came along needs little change" $?
use 'echo "kept for long" | raftfs put - /note; raftfs cat /note; raftfs status' >"$W/use" 2>&1
status=$?
cat "$W/use"
[ $status -eq 0 ] && grep -q "kept for long" "$W/use"
ok "a node runs from the packages" $?
[ "$(stat -c %U "$root/var/lib/raftfs/storaged" 2>/dev/null)" != root ]
ok "its files do not belong to root" $?

# --- a newer version keeps the configuration and the files
mkdir "$W/newer"
for package in "$B"/package/*.deb; do
	case $package in *dbgsym*) continue ;; esac
	dpkg-deb -R "$package" "$W/tree"
	sed -i 's/0\.2\.0-1/0.2.0-2/' "$W/tree/DEBIAN/control"
	dpkg-deb --root-owner-group -b "$W/tree" "$W/newer" >/dev/null
	rm -rf "$W/tree"
done
install_packages "$W/newer" >"$W/upgrade.log" 2>&1 && grep -q "$key" "$conf"
ok "an upgrade keeps the configuration" $?
use 'raftfs cat /note' | grep -q "kept for long"
ok "and the files" $?

# --- away again
in_root apt-get remove -y -qq raftfs raftfs-client libraftfs0 >"$W/remove.log" 2>&1
[ -f "$conf" ] && [ -d "$root/var/lib/raftfs" ] && [ ! -e "$root/usr/sbin/raftfs-raftd" ]
ok "remove leaves configuration and files" $?
in_root dpkg --purge raftfs >>"$W/remove.log" 2>&1
left=$(find "$root" -xdev -name '*raftfs*' -not -path '*/packages/*' \
	-not -path '*/proc/*' -not -path '*/dev/*')
echo "${left:-nothing}"
[ -z "$left" ]
ok "purge leaves nothing" $?
rm -rf "$root"
