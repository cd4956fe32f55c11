# The life of a connection: login, the two query protocols, transaction blocks, settings.
borealis_module(session
  DEPS ddl replication plpgsql pgwire parser binder sql_printer planner executor pg_catalog catalog txn locks spill storage_client sql wire connection_rules pooling rpc env obs pki tls base
  TEST_DEPS fake_storage buffer_pool testing TEST_SECONDS 120)
