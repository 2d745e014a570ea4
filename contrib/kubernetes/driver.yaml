# The CSI driver of raftfs, and its two storage classes; see docs/KUBERNETES.md.
# Each host must be a node or a remote client of the raftfs cluster.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: raftfs}
provisioner: raftfs.csi
allowVolumeExpansion: true
parameters:
  mode: "0777" # pods of any user can write
mountOptions: [] # such as [noatime]; see raftfs-csi(8)
---
# A power cut of a pod's host can lose the latest changes that were not synced.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: raftfs-fast}
provisioner: raftfs.csi
allowVolumeExpansion: true
parameters:
  mode: "0777"
mountOptions: [fast, nosuspend] # remove nosuspend if hosts suspend
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: raftfs.csi}
spec: {attachRequired: false, fsGroupPolicy: File}
---
apiVersion: v1
kind: Namespace
metadata:
  name: raftfs
  labels: {pod-security.kubernetes.io/enforce: privileged}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: controller, namespace: raftfs}
---
# This pod mounts volumes. The mounts outlive it, and its successor upgrades them.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: node, namespace: raftfs}
spec:
  selector:
    matchLabels: {app: raftfs-node}
  template:
    metadata:
      labels: {app: raftfs-node}
    spec:
      # The mounts would end with namespaces of the pod.
      hostPID: true
      hostNetwork: true
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      nodeSelector: {kubernetes.io/os: linux}
      tolerations: [{operator: Exists}]
      containers:
        - name: driver
          image: localhost/raftfs:0.20.0
          command:
            - raftfs-csi
            - --endpoint=/var/lib/kubelet/plugins_registry/raftfs.csi.sock
            - --node-id=$(NODE)
          env:
            - name: NODE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          securityContext: {privileged: true}
          volumeMounts:
            - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
            - {name: config, mountPath: /etc/raftfs, readOnly: true}
            - {name: sockets, mountPath: /run/raftfs}
            - {name: state, mountPath: /var/lib/raftfs} # a remote client's list of nodes
            - {name: journal, mountPath: /dev/log} # for the log of the mounts
      volumes:
        - {name: kubelet, hostPath: {path: /var/lib/kubelet, type: Directory}}
        - {name: config, hostPath: {path: /etc/raftfs, type: Directory}}
        - {name: sockets, hostPath: {path: /run/raftfs, type: DirectoryOrCreate}}
        - {name: state, hostPath: {path: /var/lib/raftfs, type: DirectoryOrCreate}}
        - {name: journal, hostPath: {path: /run/systemd/journal/dev-log}}
---
# This pod makes, grows and deletes volumes. Only a raftfs node may set quotas, so it runs
# on the hosts with that label, and the helpers of Kubernetes elect one of them.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: controller, namespace: raftfs}
spec:
  selector:
    matchLabels: {app: raftfs-controller}
  template:
    metadata:
      labels: {app: raftfs-controller}
    spec:
      serviceAccountName: controller
      priorityClassName: system-cluster-critical
      nodeSelector: {raftfs.csi/controller: "true"}
      tolerations: [{operator: Exists}]
      securityContext: {runAsUser: 0, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: driver
          image: localhost/raftfs:0.20.0
          command: [raftfs-csi, --endpoint=/run/csi/socket]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [DAC_OVERRIDE]} # for the node's key
          volumeMounts:
            - {name: csi, mountPath: /run/csi}
            - {name: config, mountPath: /etc/raftfs, readOnly: true}
            - {name: sockets, mountPath: /run/raftfs, readOnly: true}
        - name: provisioner
          image: registry.k8s.io/sig-storage/csi-provisioner:v6.3.0
          args: [--leader-election, --timeout=90s]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: csi, mountPath: /run/csi}]
        - name: resizer
          image: registry.k8s.io/sig-storage/csi-resizer:v2.2.1
          args: [--leader-election, --timeout=90s, --handle-volume-inuse-error=false]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: csi, mountPath: /run/csi}]
      volumes:
        - {name: csi, emptyDir: {}}
        - {name: config, hostPath: {path: /etc/raftfs, type: Directory}}
        - {name: sockets, hostPath: {path: /run/raftfs, type: DirectoryOrCreate}}
---
# docs/internals/HACKING.md compares these rules with those that the helpers document.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: raftfs-controller}
rules:
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, update, patch]
  - apiGroups: [""]
    resources: [persistentvolumeclaims/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [list, watch, create, update, patch]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [csinodes, storageclasses, volumeattributesclasses]
    verbs: [get, list, watch]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotclasses]
    verbs: [get, list, watch]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots, volumesnapshotcontents]
    verbs: [get, list, watch, update, patch]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotcontents/status]
    verbs: [update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: raftfs-controller}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: raftfs-controller}
subjects: [{kind: ServiceAccount, name: controller, namespace: raftfs}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: election, namespace: raftfs}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: election, namespace: raftfs}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: election}
subjects: [{kind: ServiceAccount, name: controller, namespace: raftfs}]
