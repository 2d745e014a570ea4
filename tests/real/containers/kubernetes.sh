# A real Kubernetes on the hosts of lib.sh.
# shellcheck shell=bash
#
#	start_kubernetes HOSTS   host 1 has the control plane; host N is the node nN.
#	                         Each has the images $W/*.tar, and runs the driver.
#	                         With DRIVER=pod it has the image of raftfs instead
#	kube ARGUMENT...         kubectl, as the administrator
#	follow_manual NUMBER [HEADING]  run that block of KUBERNETES.md
#	static_volume NAME       make the directory /NAME, and a volume for the claim NAME
#	claim NAME MODE [FIELD]  a claim of the class raftfs
#	pod NAME N CLAIM SCRIPT  a pod on node N, with the claim at /data
#	is_ready POD...          wait until they run

# shellcheck source=tests/real/containers/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

needs kube-apiserver kubelet kubectl etcd containerd ctr runc busybox /usr/lib/cni/ptp
# The first address of the services. Host 1 has it, so pods need no kube-proxy.
API=10.77.8.1
DRIVER=${DRIVER:-host} HELPERS=${CSI_HELPERS:-}
kubelet_dirs=() # by host; the default is /var/lib/kubelet
export KUBECONFIG=$W/kubeconfig

kube() { on_host 1 timeout 400 kubectl "$@"; }
is_ready() { kube wait --for condition=Ready --timeout 300s "${@/#/pod/}"; }

follow_manual() { # number [heading]
	on_host 1 env -C contrib/kubernetes timeout 400 bash -ec \
		"$(manual_block KUBERNETES.md "${2:-From three hosts to a shared claim}" "$1" || echo false)"
}

make_credentials() {
	local token
	token=$(openssl rand -hex 16)
	openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=kubernetes \
		-addext "subjectAltName=IP:$API" -keyout "$W/api.key" -out "$W/api.crt" 2>/dev/null
	echo "$token,admin,admin,system:masters" >"$W/tokens"
	cat >"$KUBECONFIG" <<-EOF
		apiVersion: v1
		kind: Config
		current-context: test
		contexts: [{name: test, context: {cluster: test, user: admin}}]
		clusters: [{name: test, cluster: {server: "https://$API", certificate-authority: api.crt}}]
		users: [{name: admin, user: {token: "$token"}}]
	EOF
}

start_control_plane() {
	[ -e "$KUBECONFIG" ] || make_credentials
	in_node 1 ip address replace $API/32 dev lo
	spawn 1 etcd etcd --data-dir /var/lib/etcd
	spawn 1 apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --secure-port 443 \
		--advertise-address 10.77.7.1 --service-cluster-ip-range ${API%.*}.0/24 \
		--tls-cert-file "$W/api.crt" --tls-private-key-file "$W/api.key" \
		--service-account-key-file "$W/api.crt" --service-account-signing-key-file "$W/api.key" \
		--service-account-issuer https://$API --token-auth-file "$W/tokens" \
		--authorization-mode RBAC --allow-privileged --kubelet-preferred-address-types InternalIP
	wait_until 30 kube get --raw /readyz || return
	spawn 1 controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false \
		--secure-port 0 --root-ca-file "$W/api.crt" --flex-volume-plugin-dir /var/lib/flex
	spawn 1 scheduler kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
}

start_containerd() { # N
	local image
	mkdir -p "$W/h$1/cni"
	jq -n --arg subnet "10.77.1$1.0/24" '{cniVersion: "0.4.0", name: "pods", type: "ptp",
		ipam: {type: "host-local", subnet: $subnet, routes: [{dst: "10.77.0.0/16"}]}}' \
		>"$W/h$1/cni/pods.conf"
	if [ "$1" != 1 ]; then
		in_node "$1" ip route replace $API via 10.77.7.1
		in_node 1 ip route replace "10.77.1$1.0/24" via "10.77.7.$1"
	fi
	cat >"$W/h$1/containerd.toml" <<-EOF
		version = 2
		disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "$BUSYBOX"
		restrict_oom_score_adj = true
		disable_apparmor = true
		cni = {bin_dir = "/usr/lib/cni", conf_dir = "$W/h$1/cni"}
	EOF
	spawn "$1" containerd containerd --config "$W/h$1/containerd.toml"
	wait_until 20 on_host "$1" ctr version || return
	[ "$DRIVER" = host ] || on_host "$1" ctr -n k8s.io images import "$B/raftfs-image.tar" || return
	for image in "$W"/*.tar; do
		on_host "$1" ctr -n k8s.io images import "$image" || return
	done
}

start_kubelet() { # N
	cat >"$W/h$1/kubelet.yaml" <<-EOF
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		protectKernelDefaults: true
		oomScoreAdj: $(cat /proc/self/oom_score_adj)
		maxOpenFiles: $(ulimit -Hn)
		cgroupsPerQOS: false
		enforceNodeAllocatable: []
		failCgroupV1: false
		failSwapOn: false
		makeIPTablesUtilChains: false
		volumePluginDir: /var/lib/flex
		volumeStatsAggPeriod: 5s
		imageGCHighThresholdPercent: 100
		evictionHard: {memory.available: 1Mi}
	EOF
	spawn "$1" kubelet kubelet --config "$W/h$1/kubelet.yaml" --kubeconfig "$KUBECONFIG" \
		--hostname-override "n$1" --node-ip "10.77.7.$1" --root-dir "${kubelet_dirs[$1]:-/var/lib/kubelet}" \
		--container-runtime-endpoint unix:///run/containerd/containerd.sock
}

# These hosts have no systemd, so a loop runs the unit's command.
start_host_driver() { # N
	local line
	line=$(sed -n '/^ExecStart=/,/[^\\]$/p' contrib/systemd/raftfs-csi.service)
	spawn "$1" driver sh -c "OPTIONS=; mkdir -pm 700 /run/raftfs-csi
		while :; do ${line#*/sbin/}; sleep 2; done"
}

start_kubernetes() { # hosts
	local n
	for ((n = 1; n <= $1; n++)); do
		boot $n
		install_config $n
		[ "$DRIVER" != host ] || start_host_driver $n
		start_containerd $n || return
	done
	start_control_plane || return
	for ((n = 1; n <= $1; n++)); do start_kubelet $n; done
	for ((n = 1; n <= $1; n++)); do
		wait_until 30 kube wait --for create --for condition=Ready "node/n$n" || return
	done
	wait_until 30 kube get serviceaccount default
}

static_volume() { # name
	rfs 1 mkdir "/$1" &&
		sed "/^---/,\$d; s/photos/$1/; ${MODES:+s/ReadWriteMany/$MODES/; s/path:/accessModes: \"$MODES\", &/}" \
			contrib/kubernetes/static.yaml | kube apply -f -
}

claim() { # name mode [field]
	kube apply -f - <<-EOF
		apiVersion: v1
		kind: PersistentVolumeClaim
		metadata: {name: $1}
		spec: {storageClassName: ${CLASS:-raftfs}, accessModes: [$2],
		  resources: {requests: {storage: 1Gi}}, ${3:-}}
	EOF
}

# Each pod also has the directory $W/out at /out, which outlasts its host.
pod() { # name N claim script
	jq -n --arg name "$1" --arg node "n$2" --arg claim "$3" --arg script "$4" \
		--arg image "$BUSYBOX" --arg out "$W/out" --arg restart "${RESTART:-Never}" \
		--argjson security "${SECURITY:-null}" '{
		apiVersion: "v1", kind: "Pod", metadata: {name: $name},
		spec: {nodeName: $node, restartPolicy: $restart, terminationGracePeriodSeconds: 1,
			securityContext: $security,
			containers: [{name: "main", image: $image, command: ["sh", "-c", $script],
				volumeMounts: [{name: "data", mountPath: "/data"},
					{name: "out", mountPath: "/out"}]}],
			volumes: [{name: "data", persistentVolumeClaim: {claimName: $claim}},
				{name: "out", hostPath: {path: $out, type: "DirectoryOrCreate"}}]}}' |
		kube apply -f -
}

has_helper() { [ -n "$HELPERS" ] && [ -e "$HELPERS/$1" ]; } # program

# The images get the names that the manifests use, so no kubelet looks for a registry.
# Without the helpers, they only sleep.
public_images() {
	local image program root
	while read -r image; do
		program=${image##*/} && program=${program%:*} && root=$W/$program/root
		mkdir -p "$root"
		if has_helper "$program"; then
			cp "$HELPERS/$program" "$root" && pack_image "$program" "$image" \
				"{Entrypoint: [\"/$program\"]}"
		else
			cp -a "$W/busybox/root/." "$root" && pack_image "$program" "$image" \
				'{Entrypoint: ["/bin/sh", "-c", "sleep 1000000"]}'
		fi || return
	done < <(grep -oh '[^ ]*/csi-[a-z]*:v.*' contrib/kubernetes/*.yaml)
	cp -a "$W/busybox" "$W/example" && pack_image example \
		"$(sed -n 's/ *image: //p' contrib/kubernetes/example.yaml)" '{Env: ["PATH=/bin"]}'
}

rows() { grep -cs ^row- "$W/out/$1.rows"; } # pod
has_rows() { [ "$(rows "$1")" -ge "$2" ]; } # pod count
goes_on() { wait_until 30 has_rows "$1" $(($(rows "$1") + 20)); } # pod
is_undisturbed() { goes_on "$1" && ! grep . "$W/out/$1.errors"; } # pod
start_database() { pod "$1" "$2" database "$(cat tests/real/containers/rows.sh)"; } # pod N
mount_pids() { host_pids "$1" 'raftfs-mount -o'; } # N

# A mount that was upgraded runs in the mount namespace of the new driver.
follows_driver() { # N, the driver before
	local driver pid pids
	driver=$(host_pids "$1" '^raftfs-csi .*--kubelet') && [ "$driver" != "$2" ] &&
		pids=$(mount_pids "$1") || return
	for pid in $pids; do
		[ "/proc/$pid/ns/mnt" -ef "/proc/$driver/ns/mnt" ] || return
	done
}

is_registered() { # N, the driver's id of the node
	[ "$(kube get csinode "n$1" -o 'jsonpath={.spec.drivers[*].nodeID}')" = "$2" ]
}

before_hosts_end() {
	[ "$failed" -gt 0 ] || return 0
	kube get pods,pvc -A -o wide
	kube get events -A --field-selector type=Warning | grep -v DNS | tail -n 20
}
