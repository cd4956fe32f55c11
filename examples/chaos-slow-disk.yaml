# Each sync of the leader takes half a second longer: the other members carry the commits.
apiVersion: borealisdb.io/v1alpha1
kind: ChaosTest
metadata:
  name: slow-disk
spec:
  clusterRef: {name: shop}
  workload: {type: Counter, clients: 16, durationSeconds: 20}
  faults:
    - {at: 5s, type: SlowDisk, target: {role: Leader}, delayMs: 500, durationSeconds: 8}
  passCriteria: {lostWrites: 0, anomalies: 0, writeGapP99Ms: 5000, writeGapMaxMs: 5000}
