#!/usr/bin/env bash
# contrib/nomad under a real Nomad with dockerd, on a raftfs node and a remote client.
# shellcheck source=tests/real/containers/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

needs nomad dockerd docker busybox capsh
export CHECKPOINT_DISABLE=1 NOMAD_CLI_SHOW_HINTS=0

ask() { on_host 1 timeout 300 nomad "$@"; }

follow_manual() { # number
	on_host 1 env -C contrib/nomad timeout 300 bash -ec \
		"$(manual_block KUBERNETES.md Nomad "$1" || echo false)"
}

# For a privileged container, dockerd 20.10 asks also for capabilities that this machine
# lacks, and fails. This runtime leaves those out of the request.
write_runtime() {
	cat >"$W/runtime" <<-'EOF'
		#!/bin/bash
		if [[ $* =~ \ create\ .*--bundle\ ([^ ]+) ]]; then
			for name in $(grep -o 'CAP_[A-Z_]*' "${BASH_REMATCH[1]}/config.json" | sort -u); do
				capsh --has-b="$name" 2>/dev/null ||
					sed -i "s/\"$name\"/\"CAP_CHOWN\"/g" "${BASH_REMATCH[1]}/config.json"
			done
		fi
		exec runc "$@"
	EOF
	chmod +x "$W/runtime"
}

# The agent asks no cloud, Consul, Vault or update server.
start_nomad() { # N is_server
	boot "$1"
	install_config "$1"
	start_dockerd "$1" --add-runtime "bounded=$W/runtime" --default-runtime bounded &&
		on_host "$1" docker load -i "$B/raftfs-image.tar" &&
		on_host "$1" docker load -i "$W/busybox.tar" || return
	manual_block KUBERNETES.md Nomad 1 | sed "/meta/s/true/$2/" >"$W/h$1/manual.hcl"
	cat >"$W/h$1/nomad.hcl" <<-EOF
		data_dir = "/var/lib/nomad"
		disable_update_check = true
		advertise { http = "10.77.7.$1", rpc = "10.77.7.$1", serf = "10.77.7.$1" }
		consul { auto_advertise = false, server_auto_join = false, client_auto_join = false }
		server { enabled = $2, bootstrap_expect = 1, heartbeat_grace = "2m" }
		client {
			enabled = true
			servers = ["10.77.7.1"]
			network_interface = "eth0"
			cpu_total_compute = 4000
			options = {
				"driver.allowlist" = "docker"
				"fingerprint.allowlist" = "arch,cgroup,cpu,host,memory,network,nomad,signal,storage"
			}
		}
	EOF
	spawn "$1" nomad nomad agent -config "$W/h$1/nomad.hcl" -config "$W/h$1/manual.hcl"
	wait_until 30 has_joined "$1"
}

has_joined() { ask node status | grep " h$1 .* ready"; } # N

is_healthy() {
	ask plugin status -json raftfs | jq -en 'input | .ControllersHealthy == 1 and .NodesHealthy == 2'
}

# Each host appends its name to a file that it keeps open, and notes the size that it sees.
run_writers() { # [edit]
	sed "${1:-}" <<-EOF | ask job run -detach -
		job "writers" {
			group "writers" {
				count = 2
				constraint { distinct_hosts = true }
				restart { attempts = 0 }
				reschedule {
					attempts = 0
					unlimited = false
				}
				volume "data" {
					type = "csi"
					source = "shared"
					access_mode = "multi-node-multi-writer"
					attachment_mode = "file-system"
					mount_options { mount_flags = ["noatime"] }
				}
				task "writer" {
					driver = "docker"
					kill_timeout = "1s"
					volume_mount {
						volume = "data"
						destination = "/data"
					}
					config {
						image = "$BUSYBOX"
						network_mode = "none"
						args = ["sh", "-c", "while echo \${node.unique.name} \$(df -k /data); do sleep 0.5; done >>/data/log"]
					}
				}
			}
		}
	EOF
}

both_see() { # KiB
	[ "$(rfs 1 cat /csi/shared/data/log | grep " $1 .* /data" | command cut -c -2 | sort -u | xargs)" = 'h1 h4' ]
}

both_run_version() { # of the job
	ask job allocs -json writers | jq -en --argjson version "$1" \
		'input | map(select(.JobVersion == $version and .ClientStatus == "running")) | length == 2'
}

create_from() { sed "$1" contrib/nomad/volume.hcl | ask volume "${2:-create}" -; } # edit [verb]
is_upgraded() { # N
	[ "/proc/$(host_pids "$1" 'raftfs-mount -o')/ns/mnt" -ef \
		"/proc/$(host_pids "$1" '^raftfs-csi$')/ns/mnt" ]
}
has_no_mounts() { [ "$(on_host "$1" grep -c -e fuse.raftfs -e fuseblk.raftfs /proc/mounts)" = 0 ]; } # N
delete_volume() { wait_until 20 ask volume delete "$1"; }

before_hosts_end() {
	[ "$failed" -gt 0 ] || return 0
	ask job status raftfs
	ask job status writers
	tail -n 8 "$W"/h?/var/lib/nomad/alloc/*/alloc/logs/*.stderr.0
}

cluster 3 4
# shellcheck disable=SC2119 # no further programs
busybox_image
write_runtime
succeeds "Nomad starts on a node" start_nomad 1 true || exit 1
succeeds "and on a remote client" start_nomad 4 false || exit 1
succeeds "the manual's steps run the driver" follow_manual 2 || exit 1
succeeds "it is healthy" wait_until 20 is_healthy || exit 1
succeeds "Nomad creates a volume and a snapshot" follow_manual 3
succeeds "a job claims the volume" run_writers
succeeds "its tasks write to one file from two hosts" wait_until 20 both_see 1048576 || exit 1

for n in 1 4; do kill -KILL "$(host_pids $n '^raftfs-csi$')"; done
sleep 1
succeeds "killed drivers return, and upgrade their mounts" wait_until 30 for_each is_upgraded 1 4
wait_until 20 is_healthy
succeeds "Nomad grows the volume" create_from s/1GiB/2GiB/
succeeds "the same tasks see the new size" wait_until 10 both_see 2097152

succeeds "it takes a snapshot of the volume in use" ask volume snapshot create shared tuesday
are_ready() { [ "$(ask volume snapshot list -plugin raftfs | grep -c 'day .* true')" = 2 ]; }
wait_until 60 are_ready
ok "and lists both snapshots" $?
succeeds "it restores one" create_from 's/shared/restored/; s/1GiB/2GiB/; 1i snapshot_id = "tuesday"'
succeeds "and clones the volume" create_from 's/shared/clone/; s/1GiB/2GiB/; 1i clone_id = "shared"'
has_data 1 /csi/restored/data/log && has_data 1 /csi/clone/data/log
ok "both have the file" $?
create_from 's/shared/bad/; 1i parameters { mode = "rwx" }' 2>&1 | grep -q 'parameter mode="rwx": expected'
ok "it shows the driver's reason for a refusal" $?
rfs 1 mkdir /photos
succeeds "it registers an existing directory" create_from \
	's/shared/photos/; /^capacity/d; 1i external_id = "photos"\ncontext { path = "/photos" }' register

stop 1
succeeds "the controller works without its own node" create_from s/shared/away/
start 1
wait_until 60 serving
delete_volume away

# From here on the job has Nomad's default policies. Those end a task after about 2 min.
run_writers '/restart {/d; /reschedule {/,/}/c update { max_parallel = 0 }' >/dev/null
succeeds "the tasks get the default policies" wait_until 20 both_run_version 1 || exit 1
power_cut
start 1
succeeds "after a power cut, Nomad starts without a majority" start_nomad 1 true
succeeds "also on the remote client" start_nomad 4 false
sleep 130
start 2 3
succeeds "the drivers get healthy when it boots" wait_until 30 is_healthy
create_from s/1GiB/3GiB/ >/dev/null
succeeds "and the tasks write again" wait_until 100 both_see 3145728 || exit 1

ask job stop -purge writers >/dev/null
succeeds "the mounts end with the job" wait_until 20 for_each has_no_mounts 1 4
succeeds "Nomad deletes the volumes" for_each delete_volume shared restored clone photos
ask volume snapshot delete raftfs monday && ask volume snapshot delete raftfs tuesday
ok "and the snapshots" $?
{ rfs 1 ls /csi && rfs 1 ls /csi/.snapshots && rfs 1 ls /photos; } >"$W/left" && ! grep '^[a-z]' "$W/left"
ok "only the existing directory is left" $?
