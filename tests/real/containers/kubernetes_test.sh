#!/usr/bin/env bash
# contrib/kubernetes under real kubelets: three raftfs nodes, and n4 as a remote client.
# No package has the helpers that make volumes from claims. CSI_HELPERS names their
# directory (HACKING.md); without it, the claims get static volumes.
# shellcheck source=tests/real/containers/kubernetes.sh
. "$(dirname "$0")/kubernetes.sh"
HELPERS=${CSI_HELPERS:-}

# The images get the names that the manifests use, so no kubelet looks for a registry.
# Without the helpers, they only sleep.
helper_images() {
	local image program root
	while read -r image; do
		program=${image##*/} && program=${program%:*} && root=$W/$program/root
		mkdir -p "$root"
		if [ -n "$HELPERS" ]; then
			cp "$HELPERS/$program" "$root" && pack_image "$program" "$image" \
				"{Entrypoint: [\"/$program\"]}"
		else
			cp -a "$W/busybox/root/." "$root" && pack_image "$program" "$image" \
				'{Entrypoint: ["/bin/sh", "-c", "sleep 1000000"]}'
		fi || return
	done < <(grep -oh '[^ ]*/csi-[a-z]*:v.*' contrib/kubernetes/*.yaml)
}

rows() { grep -cs ^row- "$W/out/$1.rows"; } # pod
has_rows() { [ "$(rows "$1")" -ge "$2" ]; } # pod count
goes_on() { wait_until 30 has_rows "$1" $(($(rows "$1") + 20)); } # pod
is_undisturbed() { goes_on "$1" && ! grep . "$W/out/$1.errors"; } # pod
start_database() { pod "$1" "$2" database "$(cat tests/real/containers/rows.sh)"; } # pod N
mount_pids() { host_pids "$1" 'raftfs-mount -o'; } # N
has_no_mounts() { [ "$(on_host "$1" grep -c fuse.raftfs /proc/mounts)" = 0 ] && ! mount_pids "$1"; } # N
says() { kube exec "$1" -- sh -c "$2" | grep -E "$3"; } # pod script pattern

both_write() {
	[ "$(kube exec deployment/writers -- tail -n 4 /data/log | sort -u | wc -l)" = 2 ]
}

# A mount that was upgraded runs in the mount namespace of the new driver.
follows_driver() { # N, the driver before
	local driver pid pids
	driver=$(host_pids "$1" '^raftfs-csi .*plugins_registry') && [ "$driver" != "$2" ] &&
		pids=$(mount_pids "$1") || return
	for pid in $pids; do
		[ "/proc/$pid/ns/mnt" -ef "/proc/$driver/ns/mnt" ] || return
	done
}

replace_driver() { # N kill|update
	local driver
	driver=$(host_pids "$1" '^raftfs-csi .*plugins_registry') || return
	if [ "$2" = kill ]; then
		kill -KILL "$driver"
	else
		kube -n raftfs rollout restart daemonset/node && kube -n raftfs rollout status daemonset/node
	fi && wait_until 30 follows_driver "$1" "$driver"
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

test_sharing() {
	succeeds "the manual's steps install the driver" follow_manual 1 || exit 1
	[ -n "$HELPERS" ] || for_each static_volume shared database >/dev/null
	succeeds "and start two pods with one claim" follow_manual 2 || exit 1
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
busybox_image sqlite3 && helper_images || exit 1
succeeds "Kubernetes starts" start_kubernetes 4 || exit 1
test_sharing
if [ -n "$HELPERS" ]; then
	test_helpers
else
	skip "claims that are made, grown and copied" "CSI_HELPERS names no directory"
fi
test_disturbances
test_moves
test_returns
