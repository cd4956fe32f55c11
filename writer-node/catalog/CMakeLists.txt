borealis_module(catalog DEPS txn locks spill buffer_pool storage_client wire env sql base
  TEST_DEPS fake_storage TEST_SECONDS 120)
borealis_fuzzer(catalog_descriptors_fuzz SOURCES descriptors_fuzz.cc encoding.cc descriptors.cc DEPS wire)
borealis_fuzzer(view_definition_fuzz SOURCES view_definition_fuzz.cc DEPS catalog)
