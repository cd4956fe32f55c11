borealis_module(storage_client DEPS leases locks wire rpc env obs base TEST_DEPS fake_storage)
