#!/usr/bin/env bash
# Docker and Swarm after a power cut of all hosts, when the majority boots last.
ENGINE=docker
# shellcheck source=tests/real/containers/plugin.sh
. "$(dirname "$0")/plugin.sh"

needs dockerd docker busybox
start_engine() { start_dockerd "$1"; }
is_down() { [ "$(engine "$1" inspect -f '{{.State.Status}}' "$2")" = exited ]; } # N name
writes() { engine "$1" exec "$2" touch /v/file; }                               # N name
task_writes() { writes 2 "$(engine 2 ps -qf name=task)"; }

before_hosts_end() {
	[ "$failed" -gt 0 ] || return 0
	engine 2 service ps --no-trunc task
	engine 4 inspect -f '{{.State.Error}}' far
}

cluster 3 4
# shellcheck disable=SC2119 # no further programs
busybox_image
succeeds "three hosts start" for_each first_start 1 2 4 || exit
for_each install_config 1 2 4
create 1 -o size=10g data && create 1 -o size=10Gi -o mount=exclusive database &&
	hold 1 data always --restart always && hold 1 database owner --restart unless-stopped &&
	hold 1 data once && hold 1 data stopped --restart unless-stopped &&
	engine 1 stop -t 0 stopped >/dev/null && hold 4 data far --restart always
ok "containers run with each restart policy" $?
engine 2 swarm init --advertise-addr 10.77.7.2 >/dev/null &&
	engine 2 service create -d --name task --no-resolve-image --network host \
		--mount src=data,dst=/v,volume-driver=raftfs $BUSYBOX >/dev/null
succeeds "Swarm finds the plugin without a command about volumes" wait_until 30 task_writes

power_cut
boot 1 2 4
start 1
start_plugin 1 --wait 2s && start_plugin 2 --wait 2s && for_each start_engine 1 2 4 &&
	is_down 1 always && is_down 1 owner && is_down 4 far
ok "dockerd gives up on containers without a majority, and without the plugin" $?
end 1 plugin KILL && start_plugin 1 && start_plugin 4
start 2 3
succeeds "a container returns with the majority" wait_until 30 writes 1 always
succeeds "so does the owner of a volume" wait_until 30 writes 1 owner
succeeds "and a container whose plugin came after dockerd" wait_until 30 writes 4 far
succeeds "and the task of Swarm" wait_until 30 task_writes
engine 1 stop -t 0 always >/dev/null && keeps_for 7 is_down 1 always && is_down 1 once && is_down 1 stopped
ok "containers stay down if a person stopped them, or if they have no policy" $?
