#!/usr/bin/env bash
# raftfs-docker under podman, with the configuration that the packages install.
ENGINE=podman
# shellcheck source=tests/real/containers/plugin.sh
. "$(dirname "$0")/plugin.sh"

needs podman runc busybox sqlite3

# The hosts have no systemd, and may not raise their limits.
start_engine() { # N
	local dir=/etc/containers/containers.conf.d
	on_host "$1" install -D contrib/docker/podman.conf $dir/50-raftfs.conf &&
		on_host "$1" tee $dir/test.conf >/dev/null <<-EOF
			[containers]
			netns = "none"
			log_driver = "k8s-file"
			default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
			[engine]
			cgroup_manager = "cgroupfs"
			events_logger = "file"
			pull_policy = "never"
			runtime = "runc"
		EOF
}

check_start
check_manual 'Volumes for Docker and podman' 2
check_options
check_sharing
check_undelete
check_restarts

# podman calls the plugin only for the first and the last container of a volume.
stop_mount && refuses input/output engine 1 restart -t 0 first
ok "a container cannot restart on a stopped mount" $?
engine 1 stop -t 0 first second >/dev/null && engine 1 start first second >/dev/null &&
	engine 1 exec first grep -q kept /v/f && engine 1 exec second grep -q kept /v/f &&
	[ "$(mount_count 1)" = 1 ] && drop 1 first && drop 1 second && wait_until 10 is_unclaimed halted
ok "after both have stopped they share a new mount, and the last releases the volume" $?
check_dead_host
check_outage

hold 2 data service && refuses 'in use on h2-' engine 1 volume prune -f &&
	engine 2 exec service grep -q hello /v/greeting && refuses 'no such' rfs 1 stat /docker-volumes/owned
ok "prune deletes volumes, except those that run elsewhere" $?

hold 2 data always --restart always && power_cut && boot 2 && start_plugin 2 --wait 2s
spawn 2 starter sh contrib/systemd/start-podman-containers
succeeds "after a power cut, a container cannot start" wait_until 30 grep 'not available' "$W/h2/starter.log"
start 1 2 3
succeeds "it returns with the majority" wait_until 30 engine 2 exec always grep hello /v/greeting
