#!/usr/bin/env bash
# contrib/kubernetes under real kubelets: three raftfs nodes, and n4 as a remote client.
# No package has the helpers that make volumes from claims. CSI_HELPERS names their
# directory (HACKING.md); without it, the claims get static volumes.
# shellcheck source=tests/real/containers/kubernetes.sh
. "$(dirname "$0")/kubernetes.sh"

has_no_mounts() { [ "$(on_host "$1" grep -c -e fuse.raftfs -e fuseblk.raftfs /proc/mounts)" = 0 ] && ! mount_pids "$1"; } # N
says() { kube exec "$1" -- sh -c "$2" | grep -E "$3"; } # pod script pattern

both_write() {
	[ "$(kube exec deployment/writers -- tail -n 4 /data/log | sort -u | wc -l)" = 2 ]
}

replace_driver() { # N kill|update
	local driver watchers
	watchers=$(pgrep -P "$(mount_pids "$1" | paste -sd ,)") || return
	driver=$(host_pids "$1" '^raftfs-csi .*--kubelet') || return
	if [ "$2" = kill ]; then
		kill -KILL "$driver"
	elif [ "$DRIVER" = host ]; then
		kill -TERM "$driver"
	else
		kube -n raftfs rollout restart daemonset/node && kube -n raftfs rollout status daemonset/node
	fi && wait_until 30 follows_driver "$1" "$driver" || return
	# shellcheck disable=SC2086 # an upgrade replaces each of these processes
	wait_until 30 for_each process_ended $watchers
}

reports_usage() { # N
	kube get --raw "/api/v1/nodes/n$1/proxy/stats/summary" |
		jq -en 'input | .pods[].volume[]? | select(.pvcRef.name == "database") | .usedBytes > 0'
}

lacks_no_row() { # pod that reads, files of acknowledged rows...
	grep -h ^row- "${@:2}" | sort >"$W/acknowledged"
	kube exec "$1" -- sqlite3 -cmd '.timeout 60000' /data/db \
		'PRAGMA integrity_check; SELECT name FROM t' | sort >"$W/stored"
	[ -s "$W/acknowledged" ] && grep -qx ok "$W/stored" &&
		[ -z "$(comm -23 "$W/acknowledged" "$W/stored")" ]
}

is_installed() {
	sleep 1 # kubectl is costly
	kube get csinodes -o json | jq -en 'input | [.items[].spec.drivers[]?] | length == 4' &&
		kube -n raftfs get pods -l app=raftfs-controller --field-selector status.phase=Running -o json |
		jq -en 'input | [.items[].spec.nodeName] | sort == ["n1", "n2", "n3"]'
}

run_pod() { # pod N script [policy]
	SECURITY='{"fsGroup": 77, "fsGroupChangePolicy": "'${4:-Always}'"}' pod "$1" "$2" modes "$3" &&
		kube wait --for jsonpath=.status.phase=Succeeded --timeout 300s "pod/$1"
}

# shellcheck disable=SC2016 # for the pod's shell
test_modes_and_groups() {
	local modes=ReadWriteOnce,ReadWriteMany count
	has_helper csi-provisioner || MODES=$modes static_volume modes >/dev/null
	claim modes $modes >/dev/null
	pod holder 3 modes 'cd /data; touch $(seq 50) /out/made; sleep 1000000' >/dev/null
	wait_until 30 test -e "$W/out/made"
	succeeds "a second node writes to a claim with $modes" \
		run_pod grouped 2 '[ $(stat -c %g:%a /data/1) = 77:664 ] && chmod 600 /data/1'
	succeeds "OnRootMismatch leaves a private file alone" \
		run_pod kept 2 '[ $(stat -c %a /data/1) = 600 ] && stat -c %n%z /data/* >/out/before' OnRootMismatch
	run_pod again 2 '[ $(stat -c %a /data/1) = 660 ] && stat -c %n%z /data/* >/out/after' >/dev/null &&
		count=$(grep -cvxFf "$W/out/before" "$W/out/after") && [ "$count" = 1 ]
	ok "the default policy changes only that file: ${count:-?} of 50" $?
	kube delete pod/{holder,grouped,kept,again} pvc/modes >/dev/null
}

# The test makes and deletes the volume as the provisioner would.
provision() { # Create|Remove
	on_host 1 curl -sf -m 100 --unix-socket /run/docker/plugins/raftfs.sock \
		-d '{"Name": "pvc-lost", "Opts": {"size": "1GiB"}}' "http://localhost/VolumeDriver.$1"
}

test_undelete() {
	spawn 1 plugin raftfs-docker --root /csi
	rfs 1 snapshot window default >/dev/null && wait_until 10 provision Create &&
		echo kept | rfs 1 put - /csi/pvc-lost/data/note && sleep 1.1 && provision Remove >/dev/null &&
		! rfs 1 stat /csi/pvc-lost &>/dev/null && VOLUME=pvc-lost CLAIM=found follow_manual 1 'A deleted claim' >/dev/null &&
		pod finder 2 found 'sleep 1000000' >/dev/null && is_ready finder >/dev/null &&
		says finder 'cat /data/note' kept >/dev/null && says finder 'df -k /data' ' 1048576 ' >/dev/null
	ok "the manual's steps bring back a deleted volume as a claim, with its quota" $?
	end 1 plugin
	kube delete pod/finder >/dev/null
}

test_sharing() {
	succeeds "the manual's steps install the driver" follow_manual 2 || exit 1
	[ "$DRIVER" = host ] || kube apply -f contrib/kubernetes/in-pod.yaml >/dev/null
	succeeds "each kubelet registers it, and the raftfs nodes get the helpers" wait_until 40 is_installed
	has_helper csi-provisioner || for_each static_volume shared database >/dev/null
	succeeds "and start two pods with one claim" follow_manual 3 || exit 1
	succeeds "which write to one file from two nodes" wait_until 10 both_write
	succeeds "fsGroup is applied" says deployment/writers 'stat -c %u:%g /data/log' '^1000:1000$'
	rfs 1 mkdir /photos && kube apply -f contrib/kubernetes/static.yaml >/dev/null
	pod viewer 4 photos 'echo seen >/data/note' >/dev/null
	succeeds "a remote client uses an existing directory" wait_until 30 has_data 1 /photos/note
	claim database ReadWriteMany >/dev/null && start_database first 4 >/dev/null
	succeeds "SQLite writes there in WAL mode" goes_on first || exit 1
	pod reader 4 database 'sleep 1000000' >/dev/null && is_ready reader >/dev/null
	succeeds "a second pod of that node reads the database" lacks_no_row reader "$W/out/first.rows"
	succeeds "the kubelet reports its usage" wait_until 20 reports_usage 4
}

test_disturbances() {
	local leader
	succeeds "a killed driver returns, and upgrades the mounts" replace_driver 4 kill
	succeeds "an updated one does too" replace_driver 4 update
	succeeds "the database has noticed neither" is_undisturbed first
	leader=$(await_leader 1) && crash "$leader" 2>/dev/null
	succeeds "nor the death of the leader" is_undisturbed first
	start "$leader"
	wait_until 60 serving
	# An ordinary mount gives up after 30 s.
	stop 1 2 3 && sleep 35 && start 1 2 3
	succeeds "it waits out an outage of all nodes" is_undisturbed first
	succeeds "and so do the other pods" wait_until 20 both_write
	kube get pods -l app=writers -o json |
		jq -en 'input | [.items[].status.containerStatuses[].restartCount] == [0, 0]' >/dev/null
	ok "none of them was restarted" $?
	mount_pids 4 | xargs kill -KILL
	succeeds "the database outlasts a kill of its mount" is_undisturbed first
	kube delete deployment/writers pod/reader pod/viewer >/dev/null
}

# The container ends at its first error, and the kubelet restarts it.
start_server() { # N
	RESTART=Always pod server "$1" photos \
		'while date >>/data/note; do echo row- >>/out/server.rows; sleep 0.1; done'
}

kill_mounts() { # N
	local pids
	pids=$(mount_pids "$1") && pids+=" $(pgrep -P "${pids//$'\n'/,}")" &&
		xargs kill -STOP <<<"$pids" && xargs kill -KILL <<<"$pids"
}

test_returns() {
	start_server 2 >/dev/null && goes_on server
	succeeds "the drivers and their mounts have a sandbox" are_confined 2 '^raftfs-csi|raftfs-mount -o'
	kill_mounts 2 && goes_on server
	ok "a pod goes on after all processes of its mount have died" $?
	power_cut
	plug 3
	start 1
	succeeds "after a power cut, Kubernetes starts without a majority" start_kubernetes 2
	succeeds "and fails to mount" wait_until 60 grep 'MountDevice failed.*code = Unavailable' "$W/h2/kubelet.log"
	start 3
	succeeds "the pod returns with the majority, though its own node stays down" wait_until 60 goes_on server
}

# The next pod waits already, so the time is that of the locks alone.
take_over() { # pod N command...
	local began_us
	start_database "$1" "$2" >/dev/null
	wait_until 30 test -s "$W/out/$1.errors" && ! has_rows "$1" 1
	ok "a pod on n$2 cannot open the database while it is in use" $?
	began_us=${EPOCHREALTIME/./}
	"${@:3}"
	wait_until 30 has_rows "$1" 1
	ok "it takes over $(((${EPOCHREALTIME/./} - began_us) / 1000)) ms after: ${*:3}" $?
}

kill_host() { unplug "$1" && crash "$1" 2>/dev/null && power_off "$1"; } # N

test_moves() {
	local before
	touch "$W/out/first.last"
	take_over second 2 unplug 4
	before=$(rows first)
	plug 4
	# The commit of one row may have happened before the cut.
	kube wait --for jsonpath=.status.phase=Succeeded --timeout 300s pod/first >/dev/null &&
		! has_rows first $((before + 2))
	ok "the old holder stays fenced when its host returns" $?
	kube delete pod second >/dev/null && start_database third 3 >/dev/null
	succeeds "the database moves to another node in good order" goes_on third
	make_leader 3
	take_over fourth 1 kill_host 3
	lacks_no_row fourth "$W"/out/*.rows
	before=$?
	ok "none of $(wc -l <"$W/acknowledged") acknowledged rows is lost" $before
	kube delete pod first fourth >/dev/null
	succeeds "no mount outlasts its pods" wait_until 20 for_each has_no_mounts 1 2 4
}

take_snapshot() {
	cat "$HELPERS"/snapshot.storage.k8s.io_*.yaml | kube apply -f - &&
		kube wait --for condition=Established crd --all &&
		cp "$HELPERS/snapshot-controller" "$W" || return
	spawn 1 snapshots "$W/snapshot-controller" --kubeconfig "$KUBECONFIG" \
		--feature-gates CSIVolumeGroupSnapshot=false
	kube apply -f contrib/kubernetes/snapshots.yaml -f - <<-EOF || return
		apiVersion: snapshot.storage.k8s.io/v1
		kind: VolumeSnapshot
		metadata: {name: monday}
		spec: {source: {persistentVolumeClaimName: database}}
	EOF
	kube wait --for jsonpath=.status.readyToUse=true --timeout 300s volumesnapshot/monday
}

copy_is_whole() { # name mode source class
	CLASS=$4 claim "$1" "$2" "dataSource: {$3}" && pod "$1" 2 "$1" 'sleep 1000000' &&
		is_ready "$1" && lacks_no_row "$1" "$W/rows.before"
}

has_copies() { # count
	[ "$({ rfs 1 ls /csi && rfs 1 ls /csi/.snapshots; } | grep -cE '^(pvc|snapshot)-')" = $(($1 + 2)) ]
}

test_helpers() {
	sed '/^---/,$d; s/name: raftfs/name: leased/; s/\[\]/[lease, noexec]/' \
		contrib/kubernetes/driver.yaml | kube apply -f - >/dev/null
	kube patch pvc shared -p '{"spec": {"resources": {"requests": {"storage": "2Gi"}}}}' >/dev/null
	succeeds "a claim grows" \
		kube wait --for jsonpath=.status.capacity.storage=2Gi --timeout 300s pvc/shared
	succeeds "under its pods" says deployment/writers 'df -k /data' ' 2097152 '
	cp "$W/out/first.rows" "$W/rows.before"
	succeeds "a snapshot of the running database gets ready" take_snapshot
	succeeds "a claim from it has all rows" copy_is_whole restored ReadWriteOncePod \
		'apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: monday' raftfs-fast
	succeeds "and so has a clone" copy_is_whole clone ReadWriteOnce \
		'kind: PersistentVolumeClaim, name: database' leased
	succeeds "the class sets mount options" says clone 'cat /proc/mounts' ' /data .*noexec'
	has_copies 3 && kube delete {pod,pvc}/{restored,clone} volumesnapshot/monday >/dev/null &&
		wait_until 30 has_copies 0
	ok "deleted claims and snapshots leave the cluster" $?
	! grep -r forbidden "$W"/h?/var/log/pods/raftfs_*
	ok "the helpers have the rights that they need" $?
}

cluster 3 4
busybox_image sqlite3 && public_images || exit 1
if [ "$DRIVER" = host ]; then
	kubelet_dirs=([2]=/var/lib/k0s/kubelet [3]=/var/snap/microk8s/common/var/lib/kubelet)
	mkdir -p "$W/h3/var/lib" "$W/h3${kubelet_dirs[3]}" && ln -s "${kubelet_dirs[3]}" "$W/h3/var/lib/kubelet"
fi
succeeds "Kubernetes starts" start_kubernetes 4 || exit 1
test_sharing
if has_helper csi-snapshotter; then
	test_helpers
else
	skip "claims that are grown and copied" "CSI_HELPERS names no directory with all helpers"
fi
test_modes_and_groups
test_undelete
test_disturbances
test_moves
test_returns
