# Column segments: a member's cache of large tables, and the scans over it.
borealis_module(columns DEPS fragment sql wire mvcc obs env base
                NO_UNITY kernels.cc)
# GCC 12 vectorises loops of unknown length only from -O3 on.
set_source_files_properties(kernels.cc PROPERTIES COMPILE_OPTIONS -O3)
borealis_fuzzer(columns_fuzz SOURCES columns_fuzz.cc DEPS columns)
