# The database orders with an owner of the same name (Secret shop-db-orders), and a role that may read it
# (Secret shop-role-analyst).
apiVersion: borealisdb.io/v1alpha1
kind: Database
metadata:
  name: orders
spec:
  clusterRef: {name: shop}
  grants:
    - {role: analyst, access: ReadOnly}
---
apiVersion: borealisdb.io/v1alpha1
kind: DatabaseRole
metadata:
  name: analyst
spec:
  clusterRef: {name: shop}
  database: orders
