# The cluster's pods on the leader's node are evicted, as their PodDisruptionBudgets allow.
apiVersion: borealisdb.io/v1alpha1
kind: ChaosTest
metadata:
  name: drain-node
spec:
  clusterRef: {name: shop}
  workload: {type: Bank, clients: 16, durationSeconds: 40}
  faults:
    - {at: 5s, type: DrainNode, target: {role: Leader}}
  passCriteria: {lostWrites: 0, anomalies: 0, writeGapP99Ms: 5000, writeGapMaxMs: 5000}
