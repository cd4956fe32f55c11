# The part of a query that members run for Parallel Query: what it may contain, its format, and its execution.
borealis_module(fragment DEPS sql base)
borealis_fuzzer(fragment_fuzz SOURCES fragment_fuzz.cc DEPS fragment)
