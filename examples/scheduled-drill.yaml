# A drill every Sunday at 03:00 UTC. To run it before each upgrade too, give the cluster
#   spec.upgrade.drillRef: {name: weekly}
apiVersion: borealisdb.io/v1alpha1
kind: ChaosTest
metadata:
  name: weekly
spec:
  clusterRef: {name: shop}
  schedule: "0 3 * * 0"
  historyLimit: 5
  workload: {type: Append, clients: 8, durationSeconds: 40}
  faults:
    - {at: 10s, type: KillPod, target: {role: Leader}}
    - {at: 20s, type: PartitionZone, target: {role: Leader}, durationSeconds: 10}
