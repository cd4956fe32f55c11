# Replaces the pods of the cluster shop, one at a time.
apiVersion: borealisdb.io/v1alpha1
kind: ClusterOperation
metadata:
  name: restart
spec:
  clusterRef: {name: shop}
  type: Restart
  restart: {role: All}
