borealis_define_planted_bugs()

# The simulator (docs/design/simulator.md): scripts/sim.
borealis_module(sim DEPS base wire leases env rpc obs raft log apply mvcc mvcc_doubles replica service testing
                NO_UNITY allocator.cc TEST_SECONDS 180)
borealis_program(borealis-sim SOURCES main.cc allocator.cc DEPS sim env base)
