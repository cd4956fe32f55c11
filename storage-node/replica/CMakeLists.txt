borealis_module(replica DEPS base wire leases env rpc obs raft log apply mvcc TEST_DEPS testing
  TEST_SECONDS 120)
borealis_fuzzer(scrub_progress_fuzz SOURCES scrub_progress_fuzz.cc scrub_progress.cc DEPS obs)
