borealis_module(raft DEPS base TEST_DEPS testing TEST_SECONDS 120 OPTIMIZE_TESTS)

# A core with planted bugs of its own, and the simulation that must find each (plants.h).
set(planted_sources core.cc election.cc membership.cc message_codec.cc pacing.cc quorum.cc raft.cc raft_log.cc
    read_index.cc ready.cc replication.cc snapshot.cc types.cc plants_test.cc)
add_executable(raft_plants_test ${planted_sources})
borealis_unity(raft_plants_test ${planted_sources})
target_compile_definitions(raft_plants_test PRIVATE BOREALIS_RAFT_PLANTS=1)
target_include_directories(raft_plants_test PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(raft_plants_test PRIVATE borealis_base GTest::gtest GTest::gtest_main)
set_target_properties(raft_plants_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
add_test(NAME unit/raft_plants COMMAND raft_plants_test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(unit/raft_plants PROPERTIES TIMEOUT 120 LABELS quick)

borealis_fuzzer(raft_codec_fuzz SOURCES codec_fuzz.cc DEPS raft)
