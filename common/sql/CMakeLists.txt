# Types, values, order-preserving keys, row encoding and expressions of SQL, with PostgreSQL's semantics.
# Knows nothing of writers: storage nodes evaluate pushed-down filters with it.
borealis_module(sql
  DEPS base
  PRIVATE_EXTERNAL openssl cctz icu stemmer crypt xml
  TEST_DEPS testing)
borealis_fuzzer(sql_codec_fuzz SOURCES codec_fuzz.cc DEPS sql)
borealis_fuzzer(sql_text_fuzz SOURCES text_fuzz.cc DEPS sql)
borealis_fuzzer(sql_json_fuzz SOURCES json/json_fuzz.cc DEPS sql)
borealis_fuzzer(sql_search_fuzz SOURCES search/search_fuzz.cc DEPS sql)

# The table of the entry points that register types and functions (registry.h).
file(GLOB_RECURSE family_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
list(FILTER family_sources EXCLUDE REGEX "_(test|bench|fuzz)\\.cc$")
set(families ${CMAKE_CURRENT_BINARY_DIR}/families.cc)
add_custom_command(
  OUTPUT ${families}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/generate_families.py ${families}
          ${family_sources}
  DEPENDS generate_families.py ${family_sources})
target_sources(borealis_sql PRIVATE ${families})

# The stop words and unaccent rules of PostgreSQL 15.
find_path(TSEARCH_DATA english.stop PATHS /usr/share/postgresql/15/tsearch_data REQUIRED)
set(dictionaries ${CMAKE_CURRENT_BINARY_DIR}/dictionaries.cc)
add_custom_command(
  OUTPUT ${dictionaries}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/search/embed_dictionaries.py
          ${dictionaries} ${TSEARCH_DATA}
  DEPENDS search/embed_dictionaries.py)
target_sources(borealis_sql PRIVATE ${dictionaries})
