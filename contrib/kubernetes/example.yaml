# A claim, and two pods on two hosts that append to one file in it.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: shared}
spec:
  storageClassName: raftfs
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: writers}
spec:
  replicas: 2
  selector:
    matchLabels: {app: writers}
  template:
    metadata:
      labels: {app: writers}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: writers}}}
      # Without this, Kubernetes waits five minutes before it replaces a dead host's pod.
      tolerations:
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 5}
      securityContext: {runAsUser: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch}
      terminationGracePeriodSeconds: 1
      containers:
        - name: writer
          image: docker.io/library/busybox:1.37
          command: [sh, -c, 'while uname -n >>/data/log; do sleep 1; done']
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: shared}}]
