# A real Kubernetes on the hosts of lib.sh.
# shellcheck shell=bash
#
#	start_kubernetes HOSTS   host 1 has the control plane; host N is the node nN.
#	                         Each has the images $W/*.tar and that of raftfs
#	kube ARGUMENT...         kubectl, as the administrator
#	follow_manual NUMBER     run that block of the steps in KUBERNETES.md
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
export KUBECONFIG=$W/kubeconfig

kube() { on_host 1 timeout 400 kubectl "$@"; }
is_ready() { kube wait --for condition=Ready --timeout 300s "${@/#/pod/}"; }

follow_manual() { # number
	on_host 1 env -C contrib/kubernetes timeout 400 bash -ec \
		"$(manual_block KUBERNETES.md 'From three hosts to a shared claim' "$1" || echo false)"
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
	for image in "$B/raftfs-image.tar" "$W"/*.tar; do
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
		--hostname-override "n$1" --node-ip "10.77.7.$1" \
		--container-runtime-endpoint unix:///run/containerd/containerd.sock
}

start_kubernetes() { # hosts
	local n
	for ((n = 1; n <= $1; n++)); do
		boot $n
		install_config $n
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
		sed "/^---/,\$d; s/photos/$1/" contrib/kubernetes/static.yaml |
		kube apply -f -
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
		--arg image "$BUSYBOX" --arg out "$W/out" --arg restart "${RESTART:-Never}" '{
		apiVersion: "v1", kind: "Pod", metadata: {name: $name},
		spec: {nodeName: $node, restartPolicy: $restart, terminationGracePeriodSeconds: 1,
			containers: [{name: "main", image: $image, command: ["sh", "-c", $script],
				volumeMounts: [{name: "data", mountPath: "/data"},
					{name: "out", mountPath: "/out"}]}],
			volumes: [{name: "data", persistentVolumeClaim: {claimName: $claim}},
				{name: "out", hostPath: {path: $out, type: "DirectoryOrCreate"}}]}}' |
		kube apply -f -
}

before_hosts_end() {
	[ "$failed" -gt 0 ] || return 0
	kube get pods,pvc -A -o wide
	kube get events -A --field-selector type=Warning | grep -v DNS | tail -n 20
}
