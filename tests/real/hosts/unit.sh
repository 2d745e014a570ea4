# Checks that a node has all its functions inside the sandbox of raftfs.service.
# shellcheck shell=bash

daemon_file() { on "$1" "cat /proc/\$(pgrep -f '^[^ ]*raftfs-$2')/$3"; } # N daemon file

has_capabilities() { daemon_file "$1" "$2" status | grep -q "^CapPrm:.0*$3$"; } # N daemon mask

metrics() { # N port
	in_node "$1" bash -c "exec 3<>/dev/tcp/127.0.0.1/$2
		printf 'GET /metrics HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3; cat <&3"
}

has_metrics() { metrics "$@" | grep -q '^raftfs_.*resident.*{.*raftd'; } # N port

serves_ntp() { in_node "$1" ss -Hlun 'sport = 123' | grep -q .; } # N

reads_probes() { daemon_file "$1" timesyncd maps | grep -q bpf-map; } # N

check_unit() { # N
	local n=$1 conf=/etc/raftfs/raftfs.conf
	on "$n" "cp $conf conf; systemctl stop raftfs"
	! on "$n" 'find /sys/fs/cgroup/system.slice /sys/fs/bpf -name n[0-9] -o -name rtt_\*' | grep .
	ok "a stop leaves no cgroup and no pin" $?

	on "$n" "mv /var/lib/raftfs /srv/data; chown -R root: /srv/data
		echo 'data_dir = \"/srv/data\"' >>$conf; systemctl daemon-reload
		! systemctl start raftfs 2>/dev/null || exit 1; systemctl stop raftfs" &&
		journal "$n" -u raftfs | grep -q 'run: chown -R raftfs: /srv/data'
	ok "data of another user is refused, with the remedy" $?
	on "$n" "chown -R raftfs: /srv/data; chown root: /srv/data/supervisor.lock; \
		echo 'time_sync { serve_ntp = 123 }' >>$conf; \
		systemctl reset-failed; systemctl restart raftfs" &&
		wait_until 15 is_healthy "$n"
	ok "a node with its data in another place starts" $?

	has_capabilities "$n" raftd 0 && has_capabilities "$n" storaged 0 &&
		wait_until 10 has_capabilities "$n" monitor 0 &&
		wait_until 10 serves_ntp "$n" && has_capabilities "$n" timesyncd 400
	ok "only timesyncd has a capability, and serves port 123 with it" $?
	daemon_file "$n" raftd cgroup | grep -q "raftfs.service/raftfs/n$n/raftd$"
	ok "the daemons have their own cgroups" $?
	wait_until 10 reads_probes "$n" && wait_until 10 on "$n" 'raftfs probes | grep "raftd to"'
	ok "the probes are loaded, and timesyncd reads them" $?
	on "$n" "echo 'metrics { port = 7190 }' >>$conf; systemctl reload raftfs" &&
		wait_until 10 has_metrics "$n" 7190
	ok "a reload succeeds, and the monitor serves the daemons' metrics" $?
	journal "$n" -u raftfs >"$W/journal" &&
		! grep -E 'not permitted|Permission denied|Read-only|not supported by|not confined' \
			"$W/journal" | grep -v priority # a container may not raise its limits
	ok "nothing else was refused" $?
	! on "$n" "echo 'raft {' >>$conf; systemctl reload raftfs" 2>/dev/null &&
		on "$n" 'systemctl status raftfs' | grep -q refused
	ok "the reload of a bad configuration fails" $?

	must "the node is as before" on "$n" "systemctl stop raftfs; cp conf $conf
		rm -rf /var/lib/raftfs; mv /srv/data /var/lib/raftfs
		systemctl daemon-reload; systemctl reset-failed; systemctl start raftfs"
}
