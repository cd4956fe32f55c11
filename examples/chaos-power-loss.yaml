# All members lose power, and with it what they had not synced. Writes resume when kubelet has restarted them.
apiVersion: borealisdb.io/v1alpha1
kind: ChaosTest
metadata:
  name: power-loss
spec:
  clusterRef: {name: shop}
  workload: {type: Bank, clients: 16, durationSeconds: 40}
  faults:
    - {at: 5s, type: PowerLoss, target: {role: Storage, count: 6}}
  passCriteria: {lostWrites: 0, anomalies: 0, writeGapP99Ms: 30000, writeGapMaxMs: 30000}
