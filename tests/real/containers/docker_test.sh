#!/usr/bin/env bash
# raftfs-docker under dockerd.
ENGINE=docker
# shellcheck source=tests/real/containers/plugin.sh
. "$(dirname "$0")/plugin.sh"

needs dockerd docker busybox sqlite3
start_engine() { start_dockerd "$1"; }

check_start
check_manual 'Volumes for Docker and podman' 1
check_options
check_sharing
check_undelete
check_restarts
check_stopped_mount
check_dead_host
check_outage

create 1 filled && engine 1 run --rm -v filled:/etc busybox true && within 2 filled 'test -s /v/passwd'
ok "an image fills an empty volume, and another host finds it by its name alone" $?
engine 2 volume prune -f >/dev/null && engine 2 volume ls | grep -q filled && remove 1 filled &&
	engine 2 volume ls >"$W/said" && ! grep filled "$W/said"
ok "prune keeps a volume, and rm removes it on all hosts" $?

hold 2 data service --restart always && power_off 2 && crash 2 && boot 2 && start_plugin 2
start_engine 2 &
sleep 8
start 2
wait_until 20 engine 2 exec service grep -q hello /v/greeting
ok "a container returns after a reboot, also if its node starts late" $?
call 2 Remove '{"Name": "data"}' | grep -q 'in use on h2-' && engine 2 exec service touch /v/still
ok "a second engine of the host cannot remove its volume" $?
call 1 Mount '{"Name": "small", "ID": "crashed"}' | grep -q Mountpoint && remove 1 small &&
	[ "$(mount_count 1)" = 0 ]
ok "a user that the engine forgot does not keep its own host from removing" $?

create 1 crowd
seq 6 | on_host 1 xargs -P 6 -I{} docker run --rm -v crowd:/v busybox touch /v/{} &&
	[ "$(within 2 crowd 'ls /v | wc -l')" = 6 ] && wait_until 10 is_unclaimed crowd
ok "six containers start and end at once" $?

call 1 Get '{"Name":' | grep -q 'not valid JSON' && call 1 Dance | grep -q 'unknown call' &&
	call 1 Get "$(printf %20000s x)" | grep -q exceeds && call 1 Mount '{"Name": 7}' | grep -q 'name is' &&
	call 1 Remove '{"Name": "../data"}' | grep -q 'name is' &&
	call 1 Create "{\"Name\": \"x\", \"Opts\": {\"$(printf %63s x)é\": \"\"}}" | grep -q 'unknown option'
ok "malformed calls get a reason" $?
refuses 'expected a duration' on_host 1 raftfs-docker --wait 5min &&
	refuses absolute on_host 1 raftfs-docker --root here && refuses raftfs-docker on_host 1 raftfs-docker &&
	call 1 List | grep -q crowd
ok "bad arguments and a second plugin are refused" $?
end 1 plugin && on_host 1 rm /etc/raftfs/raftfs.conf &&
	start_plugin 1 --source /run/raftfs/files.sock --root /team/a && create 1 apart &&
	within 1 apart 'touch /v/x' && rfs 1 stat /team/a/apart/data/x >/dev/null
ok "--source and --root choose the cluster and its directory" $?
