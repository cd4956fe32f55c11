borealis_module(storage_client DEPS locks wire rpc env obs base TEST_DEPS fake_storage)
