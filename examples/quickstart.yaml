# A cluster of three writers over six members: a full and a log-only one in each of three zones.
apiVersion: borealisdb.io/v1alpha1
kind: MultiMasterCluster
metadata:
  name: shop
spec:
  writers:
    replicas: 3
    drainSeconds: 20
    resources:
      requests: {cpu: 50m, memory: 64Mi}
  storage:
    members: 6
    logOnly: true
    size: 2Gi
    resources:
      requests: {cpu: 50m, memory: 128Mi}
  # Lets ChaosTests make faults inside members and writers. Leave it out in production.
  chaos: {enabled: true}
