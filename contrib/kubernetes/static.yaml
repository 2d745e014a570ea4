# The existing directory /photos of the raftfs cluster as the claim "photos".
apiVersion: v1
kind: PersistentVolume
metadata: {name: photos}
spec:
  storageClassName: raftfs
  accessModes: [ReadWriteMany]
  capacity: {storage: 1Gi} # this is no limit; use `raftfs quota set`
  claimRef: {namespace: default, name: photos}
  csi:
    driver: raftfs.csi
    volumeHandle: photos # any name that no other volume has
    volumeAttributes: {path: /photos}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: photos, namespace: default}
spec:
  storageClassName: raftfs
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 1Gi}}
  volumeName: photos
