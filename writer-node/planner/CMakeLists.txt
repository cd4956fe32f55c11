# From bound statements to physical plans. Pure: no I/O, no clock, no randomness.
borealis_module(planner
  DEPS binder parser pg_catalog catalog fragment sql base
  TEST_DEPS ddl fake_storage buffer_pool txn testing)
