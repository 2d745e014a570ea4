#!/usr/bin/env bash
# After a power cut, a client boots before its node, and the node before its address.
# Then systemd replaces a mount that has stopped.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

# The mount point has a name that systemd must escape.
M=/srv/ci-data
UNIT='srv-ci\x2ddata.mount'

add_service() { # name, command, [line of the section Unit]
	printf '%s\n' '[Unit]' "${3:-}" '[Service]' Type=oneshot RemainAfterExit=yes \
		"ExecStart=$2" '[Install]' WantedBy=multi-user.target \
		>"$W/host4/etc/systemd/system/$1.service"
	on 4 "systemctl --quiet enable $1"
}

make_pair() {
	world 4
	make_host 1 new && make_host 4 new
}
install_both() {
	on 4 'apt install ./raftfs-client_*.deb' &
	on 1 'apt install ./raftfs_*.deb ./raftfs-client_*.deb' && wait $!
}
must "two bare hosts boot" make_pair
must "they install the packages" install_both
run_block '# on n1
	raftfs init --address 192.0.2.1
	raftfs client add build7 /ci
	# on build7
	raftfs join 192.0.2.1 TOKEN
	systemctl enable raftfs-follower raftfs-time-wait raftfs-metrics'
on 1 'test -L /etc/systemd/system/raftfs.service.wants/raftfs-time.service'
ok "raftfs-time is enabled, although it is masked" $?
on 4 '! test -e /usr/sbin/umount.fuse'
ok "the package has no helper for other FUSE file systems" $?

# The short timeout makes each attempt fail after 1 s instead of 30 s.
echo "n1:/ci $M raftfs defaults,_netdev,nofail,timeout=1s 0 0" >"$W/host4/etc/fstab"
echo "n1:/ /mnt raftfs defaults,_netdev,nofail 0 0" >"$W/host1/etc/fstab"
add_service careless "touch $M/careless"
add_service careful "touch $M/careful" "RequiresMountsFor=$M"
must "the client is switched off" shut_down 4 poweroff
must "the node is switched off" shut_down 1 poweroff
ip -n "$NS-n1" addr del 192.0.2.1/24 dev eth0

# --- the client alone
is_bare() { [ -z "$(ls -A "$W/host4$M")" ]; }
has_failed() { [ "$(journal 4 "-u '$UNIT'" | grep -c 'Failed to mount')" -ge "$1" ]; } # times
must "the client's boot finishes without a node" boot 4
wait_until 3 on 4 'systemctl --quiet is-active time-sync.target'
ok "timers do not wait for a clock that raftfs does not steer" $?
on 4 'systemctl --quiet is-failed careless' && ! on 4 "mkdir $M/by-root" 2>/dev/null && is_bare
ok "nothing can be written below the mount point, from the start" $?
on 4 "mount $M" 2>/dev/null
[ $? = 32 ]
ok "a mount by hand fails as ever" $?
must "the client tries again" wait_until 3 has_failed 2
# systemctl waits for the mount unit alone. The guard starts before that, so it stops after it.
guard_has_ended() { on 4 "! systemctl list-units --no-legend 'raftfs-retry@*' | grep -wE 'active|(de)?activating'"; }
on 4 "systemctl stop '$UNIT'" && wait_until 3 guard_has_ended && on 4 "mkdir $M/free; rmdir $M/free"
ok "to stop the mount unit ends the attempts and the guard" $?
on 4 "systemctl --no-block start '$UNIT'"

# --- the node without its address
says_absent() { on 1 'systemctl status raftfs' | grep -q 'Status:.*not have the address 192.0.2.1'; }
must "the node's boot finishes without its address" boot 1
on 1 'systemctl --quiet is-active multi-user.target' && wait_until 3 says_absent
ok "the node says what it lacks" $?
wait_until 3 on 1 'test -d /mnt/ci'
ok "its own mount works" $?

ip -n "$NS-n1" addr add 192.0.2.1/24 dev eth0
wait_until 5 on 1 'test -e /mnt/ci/careful'
ok "with the address, the client mounts, and starts the service that needs the mount" $?
wait_until 5 on 4 'raftfs clock wait --timeout 2s' >/dev/null 2>&1
ok "the client follows the clock" $?
has_metrics() { in_node 4 curl -fsS -m 20 --noproxy '*' http://127.0.0.1:7103/metrics | grep ^raftfs_clock_host_offset; }
wait_until 5 has_metrics
ok "and serves the metrics of its clock" $?
wait_until 3 is_healthy 1 >/dev/null && wait_until 3 eval '! says_absent'
ok "the node is healthy" $?
wait_until 3 guard_has_ended && is_bare && on 4 "umount $M; rmdir $M"
ok "the mount point is empty, and an ordinary directory again" $?

# --- a mount that has stopped, with a file that is open
halt_mount() {
	on 4 "touch $M/used; systemd-run --quiet --collect -p StandardInput=file:$M/used sleep 600" &&
		on 1 "raftfs sessions end --force \$(raftfs sessions | grep -F ' $M' | awk '{ print \$1 }')" &&
		wait_until 3 on 1 "raftfs status | grep 'run: mount -o remount $M\$'"
}
works_after() { on 4 "$1; touch $M/used" && wait_until 3 is_healthy 1; } # commands
on 4 "systemctl start $M"
must "the status names the repair of a stopped mount" halt_mount
must "its restart succeeds, and the journal tells of the loss" works_after "systemctl restart $M
	journalctl --sync; journalctl | grep 'had stopped.*are lost'"
must "the mount stops again" halt_mount
must "umount and mount succeed too" works_after "umount $M; mount $M"
must "systemd's limit of five starts in 10 s does not apply" works_after "for _ in 1 2 3 4 5 6; do
	systemctl restart $M; done"

# --- locate
indexes() { # count
	on 4 "systemctl start plocate-updatedb; plocate /etc/fstab; [ \$(plocate -c $M/used) = $1 ]"
}
must "plocate is installed later" on 4 'apt install plocate'
must "its daily run leaves the mount out" indexes 0
on 4 'install -D -m 644 /dev/null /etc/systemd/system/plocate-updatedb.service.d/10-raftfs.conf
	systemctl daemon-reload'
must "unless the administrator wants it" indexes 1
