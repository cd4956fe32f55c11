# The leader's disk returns I/O errors: the member stops at once, and another one leads.
apiVersion: borealisdb.io/v1alpha1
kind: ChaosTest
metadata:
  name: fail-disk
spec:
  clusterRef: {name: shop}
  workload: {type: Queue, clients: 16, durationSeconds: 20}
  faults:
    - {at: 5s, type: FailDisk, target: {role: Leader}}
  passCriteria: {lostWrites: 0, anomalies: 0, writeGapP99Ms: 5000, writeGapMaxMs: 5000}
