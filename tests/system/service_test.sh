#!/usr/bin/env bash
# The systemd unit is hardened, and a node works under its restrictions.
[ "$(id -u)" != 0 ] || [ "${1:-}" = inside ] || exec unshare --mount bash "$0" inside
# shellcheck source=tests/system/lib.sh
. "$(dirname "$0")/lib.sh"

# Copies of other tests' mounts would keep their file systems busy.
findmnt -rn -o TARGET | grep -F "$B/" | xargs -r umount -lc 2>/dev/null
# The unit hides /home and /tmp, where this tree may be.
mount -t tmpfs -o mode=755 run /run
extra_conf='time_sync { serve_ntp = 123 }'
world 1
mkdir -m 755 /run/sbin /run/disk
install "$B"/raftfs-{supervisor,timesyncd,raftd,storaged,bpf,monitor} /run/sbin
mount --bind "$W/n1" /run/disk
conf=/run/disk/raftfs.conf
sed -i "s|$W/n1|/run/disk|" $conf
chmod a+rX /run/disk $conf
unit=$W/raftfs.service
sed "s|/usr/sbin/raftfs-supervisor|/run/sbin/raftfs-supervisor -c $conf|" \
	contrib/systemd/raftfs.service >"$unit"

systemd-analyze security --offline=true --threshold=25 "$unit" >"$W/score"
ok "the exposure is at most 2.5" $?
tail -n 1 "$W/score"
systemd-analyze verify --man=no "$unit" >"$W/verify" 2>&1 && ! grep raftfs.service "$W/verify"
ok "systemd knows every setting" $?

generate() { # configuration
	sed "s|@PREFIX@/bin|$B|" contrib/systemd/raftfs-generator | RAFTFS_CONF=$1 sh -s "$W/generated"
}
generated() { grep -qxF "$1" "$W/generated/raftfs.service.d/10-config.conf"; } # line
generate "$SELF" && [ ! -e "$W/generated" ]
ok "a bad configuration leaves the unit as it is" $?
generate $conf && generated User=root &&
	generated 'ReadWritePaths="-/run/disk/data" "-/run/disk/run"'
ok "a node without supervisor.user runs as root, with its own directories" $?
sed 's|/run/disk/data|/tank/5% more|; $a supervisor { user = nobody }' $conf >"$W/other.conf"
generate "$W/other.conf" && generated User=nobody && generated 'RequiresMountsFor="/tank/5%% more"'
ok "the unit follows another user, and waits for another disk" $?

cgroup=$(findmnt -rnf -t cgroup2 -o TARGET)/$NS
if [ "$cgroup" = "/$NS" ] || ! mount -t bpf -o mode=700 bpf /sys/fs/bpf || ! mkdir "$cgroup"; then
	echo "off here: no cgroup2 or no BPF file system"
	exit
fi
sed -i 's/^User=.*/User=nobody/' "$unit"
service=(nsenter --net="/run/netns/$NS-n1" /usr/bin/python3 tests/system/service.py "$unit")
run() { MAINPID=${supervisor_pid[1]:-} "${service[@]}" "$1" "$cgroup"; } # key

start 1
wait_until 60 rfs 1 put "$SELF" /before
stop 1
if grep -m 1 'probe.* off' "$W/n1/log"; then
	echo "off here: even root cannot load the probes"
	rmdir "$cgroup"
	exit
fi
run ExecStartPre 2>&1 | grep -q 'run: chown -R nobody: /run/disk/data /run/disk/run'
ok "data of another user is refused, with the remedy" $?
chown -R nobody: /run/disk/data /run/disk/run
chown root: /run/disk/data/supervisor.lock
run ExecStartPre
ok "a node whose supervisor ran as root is prepared" $?

"${service[@]}" ExecStart "$cgroup" >"$W/n1/log" 2>&1 &
supervisor_pid[1]=$!
wait_until 60 rfs 1 put "$B/raftfs" /after && rfs 1 cat /before | cmp - "$SELF"
ok "the restricted node reads and writes" $?
has_capabilities() { # daemon mask
	grep -q "^CapPrm:.0*$2$" "/proc/$(child_pid 1 "$1")/status"
}
serves_ntp() { in_node 1 ss -Hlun 'sport = 123' | grep -q .; }
has_capabilities raftd 0 && has_capabilities storaged 0 &&
	wait_until 10 has_capabilities monitor 0 &&
	wait_until 10 serves_ntp && has_capabilities timesyncd 400
ok "only timesyncd has a capability, and serves port 123 with it" $?
grep -qx "$(child_pid 1 raftd)" "$cgroup/raftfs/n1/raftd/cgroup.procs"
ok "daemons enter their cgroups without clone3" $?
wait_until 20 grep -q bpf-map "/proc/$(child_pid 1 timesyncd)/maps" &&
	wait_until 10 rfs 1 probes && ! grep 'probe.* off' "$W/n1/log"
ok "the probes are loaded, and timesyncd reads them" $?
has_metrics() {
	in_node 1 python3 -c 'import http.client
server = http.client.HTTPConnection("127.0.0.1", 7190)
server.request("GET", "/metrics")
print(server.getresponse().read().decode())' >"$W/metrics" &&
		grep -q '^raftfs_.*resident.*{.*raftd' "$W/metrics"
}
echo 'metrics { port = 7190 }' >>$conf
run ExecReload && wait_until 20 has_metrics
ok "a reload succeeds, and the monitor serves the daemons' metrics" $?
! grep -E 'not permitted|Permission denied|Read-only|not supported by' "$W/n1/log" |
	grep -v priority # LimitNICE and LimitRTPRIO are not imitated
ok "nothing else was refused" $?
echo 'raft {' >>$conf
! run ExecReload 2>"$W/said" && grep -q refused "$W/said"
ok "the reload of a bad configuration fails" $?
stop 1
rmdir "$cgroup/raftfs" "$cgroup" /sys/fs/bpf/raftfs-v1
ok "the stop leaves no cgroup and no pin" $?
