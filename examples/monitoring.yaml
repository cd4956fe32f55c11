# A cluster with objects for kube-prometheus-stack, a stricter alarm, and its own prices.
apiVersion: borealisdb.io/v1alpha1
kind: MultiMasterCluster
metadata:
  name: shop
spec:
  writers:
    resources:
      requests: {cpu: 50m, memory: 64Mi}
  storage:
    size: 2Gi
    resources:
      requests: {cpu: 50m, memory: 128Mi}
  monitoring:
    podMonitor: true
    rules: true
    dashboard: true
    labels: {release: kube-prometheus-stack}
    alarms:
      - {name: CommitLatencyHigh, threshold: 0.05}
  cost:
    prices: {currency: EUR, cpuHour: 0.032, memoryGiBHour: 0.004}
