# Names, types and conversions: from the parser's tree to bound statements over one catalog snapshot.
borealis_module(binder
  DEPS parser catalog sql base
  TEST_DEPS ddl fake_storage buffer_pool txn testing)
