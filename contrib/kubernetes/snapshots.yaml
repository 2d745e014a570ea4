# Snapshots of claims. This needs driver.yaml, and the snapshot controller of Kubernetes
# with its resource definitions; see docs/KUBERNETES.md.
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: raftfs
  annotations: {snapshot.storage.kubernetes.io/is-default-class: "true"}
driver: raftfs.csi
deletionPolicy: Delete
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: snapshotter, namespace: raftfs}
spec:
  selector:
    matchLabels: {app: raftfs-snapshotter}
  template:
    metadata:
      labels: {app: raftfs-snapshotter}
    spec:
      serviceAccountName: controller
      nodeSelector: {raftfs.csi/controller: "true"}
      tolerations: [{operator: Exists}]
      securityContext:
        runAsUser: 0
        seccompProfile: {type: RuntimeDefault}
        seLinuxOptions: {type: spc_t} # for a socket of the host
      containers:
        - name: snapshotter
          image: registry.k8s.io/sig-storage/csi-snapshotter:v8.6.0
          args: [--leader-election, --timeout=90s, --feature-gates=CSIVolumeGroupSnapshot=false]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: driver, mountPath: /run/csi, readOnly: true}]
      volumes:
        - {name: driver, hostPath: {path: /run/raftfs-csi, type: DirectoryOrCreate}}
