# Runs the game application on the quickstart's cluster while a writer and then the log's leader die.
apiVersion: borealisdb.io/v1alpha1
kind: ChaosTest
metadata:
  name: game-drill
spec:
  clusterRef: {name: shop}
  workload: {type: Game, clients: 16, durationSeconds: 30}
  faults:
    - {at: 8s, type: KillPod, target: {role: Writer}}
    - {at: 18s, type: KillPod, target: {role: Leader}}
