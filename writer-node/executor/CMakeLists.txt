borealis_module(executor DEPS planner binder pg_catalog catalog txn locks spill storage_client fragment sql parser wire env base
  TEST_DEPS sql_printer ddl buffer_pool fake_storage testing TEST_SECONDS 120)
# Of the executor only what it tests: instrumented, all of it would take long to build.
borealis_fuzzer(copy_fuzz SOURCES copy_fuzz.cc copy_parse.cc copy_parse_binary.cc DEPS sql)
