# The disks of two members fill up: they stop, and the other four go on.
apiVersion: borealisdb.io/v1alpha1
kind: ChaosTest
metadata:
  name: full-disk
spec:
  clusterRef: {name: shop}
  workload: {type: Counter, clients: 16, durationSeconds: 20}
  faults:
    - {at: 5s, type: FullDisk, target: {role: Storage, count: 2}}
  passCriteria: {lostWrites: 0, anomalies: 0, writeGapP99Ms: 5000, writeGapMaxMs: 5000}
