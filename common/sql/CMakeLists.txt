# Types, values, order-preserving keys, row encoding and expressions of SQL, with PostgreSQL's semantics.
# Knows nothing of writers: storage nodes evaluate pushed-down filters with it.
borealis_module(sql
  DEPS base
  PRIVATE_EXTERNAL re2 openssl cctz icu
  TEST_DEPS testing)
borealis_fuzzer(sql_codec_fuzz SOURCES codec_fuzz.cc DEPS sql)
