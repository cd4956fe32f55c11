# What a proxy and a writer say to each other. Pure.
borealis_module(pooling DEPS base)
borealis_fuzzer(pooling_link_fuzz SOURCES link_fuzz.cc DEPS pooling)
