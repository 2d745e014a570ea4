#!/usr/bin/env bash
# Runs in the virtual machine of clock_test.sh, as a service. It sets the clock.
set -u
if ! grep -qw systemd.wants=guest.service /proc/cmdline; then
	echo "clock_guest.sh sets the clock, so it runs only in the machine of clock_test.sh" >&2
	exit 2
fi

ok() { if [ "$2" -eq 0 ]; then echo "ok: $1"; else echo "not ok: $1"; fi; } # what, status
tell_time() { echo "time $1 $(date +%s)"; }
kernel_says() { /run/busybox adjtimex | grep -qE "$1"; }
tracking_says() { raftfs clock tracking | grep -q "$1"; }
wait_until() { # command...
	local i
	for ((i = 0; i < 240; i++)); do
		"$@" >/dev/null 2>&1 && return
		sleep 0.5
	done
	return 1
}

uname -sr
tell_time boot
! command -v chronyd ntpd && [ ! -e /lib/systemd/systemd-timesyncd ]
ok "the host has no other time daemon" $?
wait_until tracking_says 'no bound to UTC' &&
	[ "$(systemctl is-active raftfs-time-wait)" = activating ] &&
	! systemctl --quiet is-active time-sync.target && kernel_says 'status:.*UNSYNC'
ok "without a network it boots, but does not reach time-sync.target" $?

/run/busybox ip address add 10.0.2.15/24 dev eth0 && /run/busybox ip link set eth0 up
wait_until systemctl --quiet is-active time-sync.target
ok "with a network it does" $?
tell_time single
wait_until tracking_says 'TAI offset 3[7-9] s' && wait_until kernel_says 'status: *0 '
ok "the kernel has the TAI offset, and counts as synchronised" $?
raftfs clock tracking
/run/busybox adjtimex -q -f 655360 && wait_until tracking_says 'another program steers'
ok "another program that steers is reported" $?

systemctl --quiet disable --now raftfs-follower
mkdir /etc/raftfs/conf.d && mv /etc/raftfs/raftfs.conf /root/time.conf &&
	date -s '+1 hour' >/dev/null
tell_time set
sed -i 's|^}|clockbound = "/var/run/clockbound/shm0" }|' /root/time.conf
# A device that the sandbox forbids otherwise stands in for VMClock: loop-control.
mknod -m 444 /dev/vmclock0 c 10 237
raftfs init --name n1 --address 10.0.2.15 >/dev/null && cp /root/time.conf /etc/raftfs/conf.d &&
	systemctl daemon-reload && systemctl restart raftfs &&
	raftfs clock wait --host --timeout 120s
ok "a node that runs as the user raftfs keeps the clock too" $?
tell_time node
wait_until test -s /var/run/clockbound/shm0
ok "and may write a ClockBound segment" $?
pid=$(systemctl show --value -p MainPID raftfs)
(echo 0 >"/sys/fs/cgroup$(sed 's/^0:://' "/proc/$pid/cgroup")/cgroup.procs" &&
	nsenter -t "$pid" --mount sh -c ': </dev/vmclock0 && [ ! -e /dev/loop-control ]')
ok "its sandbox has the device of VMClock, and no others" $?
wait_until tracking_says 'TAI offset 3[7-9] s' && journalctl --quiet --no-pager >/root/journal &&
	[ "$(grep -c 'stepped this host' /root/journal)" = 2 ] &&
	! grep -E 'ordering cycle|sandbox refused|not confined|missing or damaged' /root/journal
ok "each stepped once; the sandboxes and the order of the units work" $?
grep -E "host's clock|TAI" /root/journal
