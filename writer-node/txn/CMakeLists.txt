borealis_module(txn DEPS buffer_pool locks spill storage_client wire env base TEST_DEPS fake_storage)
