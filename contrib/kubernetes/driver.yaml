# The storage classes of raftfs, and the helpers of its CSI driver; see docs/KUBERNETES.md.
# Each host must be a node or a remote client of raftfs, and run raftfs-csi.service.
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
# These helpers elect one pod, which asks its host's driver to make, grow and delete volumes.
# Only a raftfs node may set quotas; its driver gives the host that label.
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
      securityContext:
        runAsUser: 0
        seccompProfile: {type: RuntimeDefault}
        seLinuxOptions: {type: spc_t} # for a socket of the host
      containers:
        - name: provisioner
          image: registry.k8s.io/sig-storage/csi-provisioner:v6.3.0
          args: [--leader-election, --timeout=90s]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: driver, mountPath: /run/csi, readOnly: true}]
        - name: resizer
          image: registry.k8s.io/sig-storage/csi-resizer:v2.2.1
          args: [--leader-election, --timeout=90s, --handle-volume-inuse-error=false]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: driver, mountPath: /run/csi, readOnly: true}]
      volumes:
        - {name: driver, hostPath: {path: /run/raftfs-csi, type: DirectoryOrCreate}}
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
