# For `kubectl apply -k`; see docs/KUBERNETES.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - driver.yaml
  # - snapshots.yaml # needs the snapshot controller of Kubernetes
  # - in-pod.yaml    # for hosts without raftfs-csi.service
