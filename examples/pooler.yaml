# A cluster whose connections are pooled, and stay open when a writer is upgraded or lost.
apiVersion: borealisdb.io/v1alpha1
kind: MultiMasterCluster
metadata:
  name: shop
spec:
  writers:
    replicas: 3
    resources:
      requests: {cpu: 50m, memory: 64Mi}
  storage:
    members: 6
    logOnly: true
    size: 2Gi
    resources:
      requests: {cpu: 50m, memory: 128Mi}
  pooler:
    replicas: 3
    resources:
      requests: {cpu: 50m, memory: 64Mi}
