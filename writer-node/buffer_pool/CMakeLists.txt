borealis_module(buffer_pool DEPS storage_client wire env obs base TEST_DEPS fake_storage)
