#!/usr/bin/env bash
# Runs at each boot of the virtual machine of kernel_test.sh, as a service. The first
# boot ends during writes to an automount, which no container can have. The second
# looks for those files, and then runs the system tests that are named.
OWN_HOSTS=1
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../../system/lib/lib.sh"
# shellcheck source=tests/real/hosts/writers.sh
. tests/real/hosts/writers.sh
# shellcheck source=tests/real/hosts/suspend.sh
. tests/real/hosts/suspend.sh

# The only host is this machine.
on() { (cd /root && sh -ec "$2"); }
mkdir -p "$W"
ln -sfn / "$W/host1"
is_healthy() { raftfs status; }

if [ ! -e /etc/raftfs/node.key ]; then
	uname -sr
	key=$(raftfs keygen /etc/raftfs/node.key | grep -oE '[A-Za-z0-9+/]{43}=')
	sed -i -e '/^node "n[23]"/,/^}/d' -e "s|key = \"AAAA.*|key = \"$key\"|" \
		-e 's/192.0.2.1/127.0.0.1/' /etc/raftfs/raftfs.conf
	echo '/etc/raftfs/raftfs.conf /mnt raftfs _netdev,x-systemd.automount,commit=5' >/etc/fstab
	systemctl daemon-reload && systemctl enable --now raftfs && wait_until 30 raftfs ls /
	ok "the configuration of the package needs little change" $?
	systemctl start mnt.automount && is_mounted 1 && systemctl restart raftfs
	ok "the first use mounts, and the node restarts below the mount" $?
	start_writers 1 auto
	ok "services write to it" $?
	exit
fi

wait_until 30 is_mounted 1 && all_is_kept 1 auto 1 ""
ok "a power-off during writes loses nothing: an automount with commit=5" $?
journalctl --quiet --no-pager >"$W/journal" && grep -q 'Stopped.*writer' "$W/journal" &&
	! grep -E 'ordering cycle|sandbox refused|not confined|probe.* off' "$W/journal"
ok "sandboxes, probes and the order of the units work" $?
check_lease_guards /etc/raftfs/raftfs.conf
systemctl stop mnt.automount mnt.mount && dpkg --purge raftfs raftfs-client >/dev/null 2>&1
ok "the packages are purged" $?

bash tests/system/run.sh "$@"
ok "the system tests ran to their end, and passed" $?
