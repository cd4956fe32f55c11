# Use it with: kubectl patch mmc shop --type=merge -p '{"spec": {"parameters": {"groupRef": {"name": "shop-params"}}}}'
apiVersion: borealisdb.io/v1alpha1
kind: ParameterGroup
metadata:
  name: shop-params
spec:
  parameters:
    work_mem: 16MB
    idle_in_transaction_session_timeout: 5min
    max_connections: 200          # restarts the writers
    storage.block-cache: 256MiB   # restarts the members
