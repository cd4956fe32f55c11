borealis_program(borealis-storage SOURCES main.cc flags.cc
                 DEPS heap base config env fault mvcc obs rpc tls tuning replica service pushdown columns)

# Tests that run real members as processes on loopback: unit/storage_<NAME>.
add_library(storage_test_cluster OBJECT test_cluster.cc test_client.cc)
target_link_libraries(storage_test_cluster PUBLIC borealis_rpc borealis_wire borealis_env
                      borealis_proto borealis_base GTest::gtest)
target_compile_definitions(storage_test_cluster PUBLIC
                           BOREALIS_STORAGE_PROGRAM="$<TARGET_FILE:borealis-storage>")

function(storage_process_test NAME)
  cmake_parse_arguments(ARG "" "TIMEOUT;LABEL" "SOURCES;DEPS" ${ARGN})
  set(target storage_${NAME}_test)
  add_executable(${target} ${ARG_SOURCES})
  target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR})
  target_link_libraries(${target} PRIVATE ${ARG_DEPS} storage_test_cluster GTest::gtest_main)
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/test)
  add_dependencies(${target} borealis-storage)
  borealis_compile_as_test(${target})
  add_test(NAME unit/storage_${NAME} COMMAND ${target} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(unit/storage_${NAME} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS ${ARG_LABEL})
endfunction()

storage_process_test(cluster SOURCES cluster_test.cc tls_cluster_test.cc DEPS borealis_tls
                     TIMEOUT 180 LABEL quick)
storage_process_test(snapshot SOURCES snapshot_test.cc TIMEOUT 300 LABEL full)
storage_process_test(members SOURCES members_test.cc TIMEOUT 300 LABEL full)
storage_process_test(handover SOURCES handover_test.cc TIMEOUT 300 LABEL full)
