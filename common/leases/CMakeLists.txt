borealis_define_planted_bugs()

borealis_module(leases DEPS wire env base OPTIMIZE_TESTS)
# The test has its own copy of the sources, with the planted bugs.
target_sources(leases_test PRIVATE grantor.cc holder.cc)
target_compile_definitions(leases_test PRIVATE BOREALIS_MUTANTS=1)
