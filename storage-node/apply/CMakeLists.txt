borealis_module(apply DEPS base wire env certifier mvcc TEST_DEPS mvcc_doubles testing)
borealis_fuzzer(apply_state_fuzz SOURCES state_fuzz.cc DEPS apply)
