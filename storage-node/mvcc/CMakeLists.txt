borealis_module(mvcc DEPS base env PRIVATE_EXTERNAL rocksdb TEST_DEPS testing
  TEST_SECONDS 300 NO_UNITY rocks_garbage.cc DOUBLES memory_store.cc)
# Header only: RocksDB stays outside.
borealis_fuzzer(mvcc_key_fuzz SOURCES key_fuzz.cc DEPS base)

# The collector with its planted bug, and the tests that must find it: tests/e2e/test_planted_garbage runs them.
add_executable(mvcc_plant_test rocks_garbage.cc garbage_test.cc)
target_compile_definitions(mvcc_plant_test PRIVATE BOREALIS_PLANT_DROP_DELETES_EARLY=1)
target_include_directories(mvcc_plant_test PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(mvcc_plant_test PRIVATE borealis_mvcc_doubles external_rocksdb GTest::gtest GTest::gtest_main)
set_target_properties(mvcc_plant_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
