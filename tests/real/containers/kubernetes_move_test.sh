#!/usr/bin/env bash
# The volumes of running pods move from the driver in a pod to the driver on the host.
# They then outlast the steps of the killall script of k3s.
DRIVER=pod
# shellcheck source=tests/real/containers/kubernetes.sh
. "$(dirname "$0")/kubernetes.sh"

install_in_pod() {
	kube label node n1 raftfs.csi/controller=true && kube apply -f contrib/kubernetes/driver.yaml &&
		kube apply -f contrib/kubernetes/in-pod.yaml && wait_until 30 is_registered 1 n1
}

start_saver() { # pod
	# shellcheck disable=SC2016 # for the pod's shell
	pod "$1" 1 files 'mkdir /data/$HOSTNAME; while echo x >/data/$HOSTNAME/row-$((n += 1)); do
		echo row-$n >>/out/$HOSTNAME.rows; sleep 0.05; done'
}

start_workloads() {
	for_each static_volume database files &&
		kube patch pv files -p '{"spec": {"mountOptions": ["fast", "nosuspend"]}}' &&
		claim database ReadWriteMany && claim files ReadWriteMany &&
		start_database first 1 && start_saver early && goes_on first && goes_on early
}

has_only_host_driver() { [ "$(host_pids 1 '^raftfs-csi' | wc -l)" = 1 ] && follows_driver 1 none; }
family() { echo "$1" && for child in $(pgrep -P "$1"); do family "$child"; done; } # pid
shim_families() { for shim in $(host_pids 1 containerd-shim); do family "$shim"; done; }
has_left_shims() { ! shim_families | grep -xF "$(mount_pids 1)"; }

kill_all() {
	local path
	end 1 kubelet && end 1 containerd || return
	shim_families | xargs kill -KILL
	for path in $(on_host 1 findmnt -lno TARGET -t fuse.raftfs,fuseblk.raftfs | sort -r); do
		on_host 1 raftfs-mount -u -f "$path" || return
	done
}

cluster 1
busybox_image sqlite3 && public_images || exit 1
succeeds "Kubernetes starts" start_kubernetes 1 || exit 1
succeeds "the manifests install the driver in a pod" install_in_pod || exit 1
start_host_driver 1
succeeds "the driver on the host waits for it" wait_until 10 grep 'another driver' "$W/h1/driver.log"
succeeds "pods get their volumes meanwhile" start_workloads || exit 1
succeeds "the manual's steps remove the driver's pod" follow_manual 1 'Moving the driver out of its pod'
succeeds "the driver on the host registers" wait_until 30 is_registered 1 h1
succeeds "and takes the mounts over" wait_until 30 has_only_host_driver
succeeds "the database has noticed nothing" is_undisturbed first
start_saver late >/dev/null
succeeds "a new pod shares a mount with an old one" for_each goes_on late early
kube delete pod first >/dev/null
succeeds "a moved volume is unmounted" wait_until 20 grep 'NodeUnstageVolume(database): done' "$W/h1/driver.log"
succeeds "no mount descends from a shim" wait_until 20 has_left_shims
succeeds "all descendants of the shims are killed, and the volume is unmounted" kill_all
rfs 1 get -r /files/early "$W/saved" && [ "$(env -C "$W/saved" xargs cat <"$W/out/early.rows" | wc -l)" = "$(rows early)" ]
status=$?
ok "none of $(rows early) closed files is lost" $status
