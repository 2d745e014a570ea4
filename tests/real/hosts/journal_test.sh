#!/usr/bin/env bash
# Names and priorities in systemd's journal, also while journald stands still or restarts.
# shellcheck disable=SC2016 # for the shell of the host
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

# Prints "NAME[PID]: TEXT" for each entry.
entries() { on "$1" 'journalctl --sync' && journal "$1" -o short-unix --no-hostname "${@:2}" | sed 's/^[^ ]* //'; } # N options...
matches() { entries "$1" "${@:3}" | grep -E "$2"; } # N pattern options...
has() { matches "$@" >/dev/null; }
is_quiet() { entries "$1" -p warning -u "'raftfs*'" -u mnt.mount >"$W/warnings" && ! grep . "$W/warnings"; } # N
all_healthy() { wait_until 30 for_each is_healthy 1 2 3; }
signal() { on "$1" "kill -$3 \$(cat /sys/fs/cgroup/system.slice/raftfs.service/raftfs/n$1/$2/cgroup.procs)"; } # N daemon signal
signal_journald() { on 1 "systemctl kill --signal=$1 systemd-journald"; } # signal

install_on() { make_host "$1" new && on "$1" 'apt install ./raftfs_*.deb ./raftfs-client_*.deb'; } # N
world 3
must "three hosts install the packages" for_each install_on 1 2 3
run_block '# on n1
	raftfs init --address 192.0.2.1
	raftfs invite
	# on n2
	raftfs join 192.0.2.1 TOKEN
	# on n1
	raftfs invite
	# on n3
	raftfs join 192.0.2.1 TOKEN'
must "the cluster is healthy" all_healthy
restart() { on "$1" 'systemctl restart raftfs' && all_healthy; } # N
must "the nodes restart in turn" for_each restart 1 2 3
# These hosts have no loop devices, so a fast mount would rightly say that sync(2) does not wait for it.
must "a unit mounts and unmounts" on 1 'echo "192.0.2.1:/ /mnt raftfs rw,_netdev 0 0" >/etc/fstab
	systemctl daemon-reload; systemctl start /mnt; echo data >/mnt/file; systemctl stop /mnt'
must "the volume plugin starts and stops" on 1 'systemctl start raftfs-docker; sleep 1; systemctl stop raftfs-docker'
must "the timers' commands run" on 1 'mkdir /backup; mount -t tmpfs disk /backup
	raftfs backup schedule /backup; raftfs snapshot schedule hourly=2; systemctl start raftfs-backup raftfs-snapshot'
stop_node() { on "$1" 'systemctl stop raftfs'; } # N
start_node() { on "$1" 'systemctl --no-block start raftfs'; } # N
must "all nodes stop" for_each stop_node 1 2 3
for_each start_node 1 2 3 && all_healthy && for_each is_quiet 1 2 3
ok "sound starts, stops, mounts and backups log no warning" $?

has 1 '^raftfs-supervisor\[[0-9]+\]: all children are ready$' -u raftfs -p notice..notice &&
	has 1 '^raftfs-raftd\[[0-9]+\]: members as of' -u raftfs && has 1 '^raftfs-timesyncd\[[0-9]+\]: serving' -u raftfs &&
	has 1 '^raftfs-monitor\[[0-9]+\]: status page' -u raftfs
ok "each daemon logs under its own name" $?
entries 1 -u "'raftfs*'" >"$W/entries" && ! grep -E '\]: (<[0-9]>|[0-9-]{10}T|raftfs[-a-z]*[:[])' "$W/entries"
ok "no line has a second date or name" $?
on 1 'systemd-run --quiet --wait sh -c "raftfs-supervisor 2>/root/log"; true' 2>/dev/null
on 1 'grep -E "^[0-9-]{10}T.*Z raftfs-supervisor\[n1\] error: " /root/log'
ok "a service that logs to a file keeps the format of files" $?

on 1 'raftfs backup schedule /backup; umount /backup; ! systemctl start raftfs-backup' >/dev/null 2>&1 &&
	has 1 '^raftfs\[[0-9]+\]: backup: /backup' -u raftfs-backup -p err && on 1 'raftfs backup schedule off'
ok "the failure of a timer's command is an error" $?

on 1 'sed -i s/rw,/nonsense,/ /etc/fstab; systemctl daemon-reload; ! systemctl start /mnt' 2>/dev/null &&
	has 1 '^mount\[[0-9]+\]: .*nonsense' -u mnt.mount -p err && on 1 'systemctl stop raftfs-retry@mnt'
ok "so is that of a mount" $?

on 1 'systemctl restart systemd-journald; systemctl reload raftfs' &&
	wait_until 10 has 1 '^raftfs-storaged\[[0-9]+\]: configuration reloaded' -u raftfs
ok "the names outlast a restart of journald" $?

# Each new raftd logs an error and ends, long before journald reads that.
signal_journald STOP && on 1 'chmod 0 /var/lib/raftfs/raftd.lock' && signal 1 raftd KILL &&
	wait_until 20 on 1 'raftfs status | grep "raftd keeps dying.*exit 1 (failure): .*raftd.lock"'
ok "the node goes on while journald stands still, and the status has the daemon's error" $?
wait_until 30 on 1 'raftfs status | grep "raftd is held"'
signal_journald CONT
errors=$(matches 1 '^raftfs-raftd\[[0-9]+\]: .*raftd.lock' -u raftfs -p err | wc -l)
[ "$errors" -ge 3 ] && [ "$errors" = "$(matches 1 'raftd died: exit 1' -u raftfs -p warning | wc -l)" ]
ok "the unit has the error of each of these $errors processes" $?
has_no_zombie() { on 1 '! grep -s "^State:.Z" /proc/[0-9]*/status'; }
wait_until 10 has_no_zombie
ok "they are reaped then" $?
on 1 'chmod 600 /var/lib/raftfs/raftd.lock; systemctl reload raftfs' && all_healthy
ok "a reload after the repair ends the fault" $?
! has 1 'sandbox refused'
ok "the sandboxes have refused nothing" $?
