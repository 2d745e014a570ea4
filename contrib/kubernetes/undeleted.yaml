# A claim for a volume that "raftfs undelete /csi/VOLUME" has brought back; see docs/KUBERNETES.md.
# Replace VOLUME and CLAIM. Give both objects the size, modes and namespace that the claim had.
apiVersion: v1
kind: PersistentVolume
metadata:
  name: VOLUME
  annotations: {pv.kubernetes.io/provisioned-by: raftfs.csi}
spec:
  storageClassName: raftfs
  accessModes: [ReadWriteMany]
  capacity: {storage: 1Gi} # the volume has its earlier quota
  persistentVolumeReclaimPolicy: Delete
  claimRef: {namespace: default, name: CLAIM}
  csi: {driver: raftfs.csi, volumeHandle: VOLUME}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: CLAIM, namespace: default}
spec:
  storageClassName: raftfs
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 1Gi}}
  volumeName: VOLUME
