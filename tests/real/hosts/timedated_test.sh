#!/usr/bin/env bash
# The packages as a host's time daemon: timedatectl, systemd-timesyncd, and servers from
# four DHCP clients. The host lacks CAP_SYS_TIME, so no clock is set.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"

root=$W/host1
STEERS='time_sync { reference = "ntp" servers_dir = "/run/raftfs-dhcp" discipline_system_clock = true }'

make_root() {
	cp -a "$HOSTS/fresh" "$root" && cp "$HOSTS"/new/raftfs[_-]*.deb "$root/root" &&
		chroot "$root" sh -ec 'DEBIAN_FRONTEND=noninteractive apt-get install --no-install-recommends \
				systemd-timesyncd isc-dhcp-client dhcpcd network-manager
			systemctl disable dhcpcd NetworkManager
			systemctl enable NetworkManager-dispatcher' || return
	printf '%s\n' 'option ntp_servers' noarp nodelay nodev >"$root/etc/dhcpcd.conf"
	printf '%s\n' NTP=10.77.7.2 FallbackNTP= >>"$root/etc/systemd/timesyncd.conf"
	printf '%s\n' '[Match]' Name=eth0 '[Network]' DHCP=ipv4 >"$root/etc/systemd/network/eth0.network"
	# It would not start in a container.
	mkdir "$root/etc/systemd/system/systemd-timesyncd.service.d"
	printf '%s\n' '[Unit]' ConditionVirtualization= '[Service]' AmbientCapabilities= \
		>"$root/etc/systemd/system/systemd-timesyncd.service.d/container.conf"
	# A container has no udev. On a machine, a device starts an ordinary unit early in the boot.
	printf '%s\n' '[Service]' ExecStart=/bin/true >"$root/etc/systemd/system/for-device.service"
	printf '%s\n' '[Unit]' DefaultDependencies=no Before=sysinit.target '[Install]' WantedBy=sysinit.target \
		'[Service]' Type=oneshot RemainAfterExit=yes \
		'ExecStart=/bin/systemctl --no-block --job-mode=fail start for-device.service' \
		>"$root/etc/systemd/system/device-found.service"
	chroot "$root" systemctl enable device-found
}
runs() { on 1 "systemctl --quiet is-active $1"; }
set_ntp() { on 1 "timedatectl set-ntp $1"; }
ntp_is() { [ "$(on 1 'timedatectl show --value -p NTP')" = "$1" ]; }
tracking_says() { on 1 'raftfs clock tracking' | grep -q "$1"; }
is_on() { ntp_is yes && tracking_says 'CAP_SYS_TIME is missing' && ! runs systemd-timesyncd; }
is_off() { ntp_is no && tracking_says 'switched off'; }
has_server() { on 1 'raftfs clock sources' | grep -q '^+.*10.77.7.2'; }
has_none() { on 1 'raftfs clock sources' | grep -q 'names no server'; }
leases() { # client, its start, its end
	ip -n "$NS-n1" -4 address flush dev eth0 && ip -n "$NS-n1" link set eth0 up &&
		on 1 "$2" >"$W/$1.log" 2>&1 && wait_until 10 has_server &&
		on 1 "$3" >>"$W/$1.log" 2>&1 && wait_until 5 has_none
	ok "the server comes and goes with a lease of $1" $?
}

world 2
nsenter --net="/run/netns/$NS-n2" python3 tests/system/clock/ntp.py serve 10.77.7.2 123 0 &
nsenter --net="/run/netns/$NS-n2" dnsmasq --no-daemon --conf-file=/dev/null --port=0 --no-ping \
	--leasefile-ro --dhcp-authoritative --dhcp-range=10.77.7.100,10.77.7.120 --dhcp-option=option:router \
	--dhcp-option=option:ntp-server,10.77.7.2 2>"$W/dnsmasq.log" &
must "a root with the counterparts" make_root
must "it boots" boot 1
must "it installs raftfs-client" on 1 'apt install ./raftfs-client_*.deb'
runs systemd-timesyncd && set_ntp false && wait_until 3 ntp_is no && set_ntp true &&
	wait_until 3 runs systemd-timesyncd && ! runs raftfs-follower
ok "the package alone leaves the host its time daemon" $?

echo "$STEERS" >"$root/etc/raftfs/raftfs.conf"
on 1 'systemctl --quiet enable --now raftfs-follower' && wait_until 5 is_on &&
	restart_host 1 && wait_until 5 is_on && runs raftfs-time-set && runs time-set.target
ok "a single host replaces systemd-timesyncd, also after a boot" $?
on 1 "sed -i 's/clock = true/clock = false/' /etc/raftfs/raftfs.conf
	systemctl daemon-reload; systemctl restart raftfs-follower" && set_ntp true &&
	wait_until 3 runs systemd-timesyncd && restart_host 1 && runs systemd-timesyncd && ! runs raftfs-time
ok "without the option, systemd-timesyncd is back" $?
echo "$STEERS" >"$root/etc/raftfs/raftfs.conf"
on 1 'systemctl daemon-reload; systemctl restart raftfs-follower' && wait_until 5 is_on
ok "with the option it is stopped again" $?
on 1 'systemctl --quiet disable --now raftfs-follower' && wait_until 3 ntp_is no &&
	restart_host 1 && runs systemd-timesyncd
ok "without the follower, systemd-timesyncd is back" $?
set_ntp true && wait_until 5 is_on && on 1 'systemctl --quiet is-enabled raftfs-follower'
ok "set-ntp true enables the follower" $?
on 1 'systemctl --quiet enable raftfs-time-wait'
set_ntp false && wait_until 5 is_off && restart_host 1 && wait_until 5 is_off && runs time-sync.target &&
	! runs systemd-timesyncd && ! runs raftfs-time-set &&
	set_ntp true && wait_until 5 is_on
ok "set-ntp false ends the steering, also after a boot, and no timer waits" $?
on 1 'systemctl --no-block start raftfs-time-wait' &&
	wait_until 30 on 1 'systemctl show -p Result raftfs-time-wait | grep timeout'
ok "the wait for a clock that is never set has a limit" $?
on 1 'systemctl kill -s KILL raftfs-follower' && wait_until 5 is_on
ok "the steering outlasts a crash" $?

leases dhclient 'dhclient eth0' 'dhclient -r eth0'
# dhcpcd 10 needs this of the host's link, and cannot set it from a container.
in_node 1 sh -c 'echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries'
leases dhcpcd 'systemctl start dhcpcd' 'systemctl stop dhcpcd'
leases NetworkManager 'systemctl start NetworkManager
	nmcli connection add type ethernet ifname eth0 con-name test; nmcli connection up test' \
	'nmcli device disconnect eth0; systemctl stop NetworkManager'
leases systemd-networkd 'systemctl start systemd-networkd' 'networkctl down eth0'

must "the host becomes a node" on 1 "networkctl up eth0
	systemctl disable --now raftfs-follower; mv /etc/raftfs/raftfs.conf time.conf
	apt install ./raftfs_*.deb; raftfs init --name n1 --address 127.0.0.1
	cat time.conf >>/etc/raftfs/raftfs.conf; systemctl daemon-reload; systemctl restart raftfs"
wait_until 5 is_on && wait_until 10 has_server && ! journal 1 -u raftfs | grep 'drift file'
ok "a node is the time daemon too, with the files of the single host" $?
pids=$(on 1 'pgrep -u raftfs "supervis|raftd|storaged|timesync"')
set_ntp false && wait_until 5 is_off && on 1 'raftfs mkdir /off' && set_ntp true && wait_until 5 is_on &&
	[ "$(on 1 'pgrep -u raftfs "supervis|raftd|storaged|timesync"')" = "$pids" ]
ok "set-ntp stops no daemon of a node" $?
on 1 'systemctl stop raftfs' && set_ntp true &&
	wait_until 3 on 1 'systemctl --quiet is-failed raftfs-time' && ! runs raftfs && ! runs raftfs-follower
ok "nor does it start one" $?
on 1 'systemctl start raftfs; apt install --reinstall ./raftfs*.deb' >"$W/upgrade.log" 2>&1 && wait_until 5 is_on
ok "the steering outlasts an upgrade" $?
must "the packages are purged" on 1 'apt purge raftfs raftfs-client'
[ ! -e "$root/var/lib/raftfs-time" ] && [ -z "$(find "$root/etc" -name 'raftfs-time*')" ] &&
	set_ntp true && wait_until 3 runs systemd-timesyncd
ok "set-ntp true then starts systemd-timesyncd" $?
