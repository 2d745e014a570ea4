# The driver in a pod, in place of raftfs-csi.service; see raftfs-csi(8). This needs
# driver.yaml, and the image of `make image` on each host.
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
          image: localhost/raftfs:0.26.0
          command:
            - raftfs-csi
            - --endpoint=/run/raftfs-csi/socket
            - --kubelet=/var/lib/kubelet
            - --node-id=$(NODE)
          env:
            - name: NODE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          securityContext: {privileged: true}
          volumeMounts:
            - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
            - {name: csi, mountPath: /run/raftfs-csi}
            - {name: config, mountPath: /etc/raftfs, readOnly: true}
            - {name: sockets, mountPath: /run/raftfs}
            - {name: state, mountPath: /var/lib/raftfs} # a remote client's list of nodes
            - {name: unsent, mountPath: /var/lib/raftfs-unsent} # the files of a mount that stops
            - {name: journal, mountPath: /dev/log} # for the log of the mounts
      volumes:
        - {name: kubelet, hostPath: {path: /var/lib/kubelet, type: Directory}}
        - {name: csi, hostPath: {path: /run/raftfs-csi, type: DirectoryOrCreate}}
        - {name: config, hostPath: {path: /etc/raftfs, type: Directory}}
        - {name: sockets, hostPath: {path: /run/raftfs, type: DirectoryOrCreate}}
        - {name: state, hostPath: {path: /var/lib/raftfs, type: DirectoryOrCreate}}
        - {name: unsent, hostPath: {path: /var/lib/raftfs-unsent, type: DirectoryOrCreate}}
        - {name: journal, hostPath: {path: /run/systemd/journal/dev-log}}
