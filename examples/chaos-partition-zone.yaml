# The leader's zone is cut off from the other two: they elect a leader, and its writer serves no stale rows.
apiVersion: borealisdb.io/v1alpha1
kind: ChaosTest
metadata:
  name: partition-zone
spec:
  clusterRef: {name: shop}
  workload: {type: Append, clients: 16, durationSeconds: 20}
  faults:
    - {at: 5s, type: PartitionZone, target: {role: Leader}, durationSeconds: 8}
  passCriteria: {lostWrites: 0, anomalies: 0, writeGapP99Ms: 5000, writeGapMaxMs: 5000}
