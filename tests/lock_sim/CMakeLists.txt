# The simulator of row and table locks (docs/design/simulator.md). Its test has its own copy of
# common/locks, with the planted bugs.
borealis_module(lock_sim DEPS locks certifier wire env base TEST_SECONDS 180 OPTIMIZE_TESTS)
file(GLOB planted_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/common/locks/*.cc)
list(FILTER planted_sources EXCLUDE REGEX "_test\\.cc$")
target_sources(lock_sim_test PRIVATE ${planted_sources})
borealis_unity(lock_sim_test ${planted_sources})
target_compile_definitions(lock_sim_test PRIVATE BOREALIS_MUTANTS=1)
