# Tries a larger work_mem on a clone of the cluster shop: docs/operations/parameter-tests.md.
apiVersion: borealisdb.io/v1alpha1
kind: ParameterTest
metadata: {name: more-work-mem}
spec:
  clusterRef: {name: shop}
  options: {work_mem: 32MB}
  clone:
    writers: {replicas: 1}
    storage: {members: 1}
  load:
    type: SQL
    clients: 2
    warmupSeconds: 5
    durationSeconds: 30
    variables:
      rows: {min: 50000, max: 60000}
    transactions:
      - statements:
          - SELECT count(*) FROM (SELECT n FROM generate_series(1, :rows) n ORDER BY md5(n::text) OFFSET 1) sorted
