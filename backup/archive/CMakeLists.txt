borealis_module(archive DEPS base env wire object_store PRIVATE_EXTERNAL openssl zstd)
borealis_fuzzer(archive_format_fuzz SOURCES format_fuzz.cc DEPS archive)
