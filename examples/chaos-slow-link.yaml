# Every message to and from the leader takes 50 ms longer: commits slow down, and stay correct.
apiVersion: borealisdb.io/v1alpha1
kind: ChaosTest
metadata:
  name: slow-link
spec:
  clusterRef: {name: shop}
  workload: {type: Queue, clients: 16, durationSeconds: 20}
  faults:
    - {at: 5s, type: SlowLink, target: {role: Leader}, delayMs: 50, durationSeconds: 8}
  passCriteria: {lostWrites: 0, anomalies: 0, writeGapP99Ms: 5000, writeGapMaxMs: 5000}
