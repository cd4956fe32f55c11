# Load generators of scripts/bench that are programs. Never shipped.
borealis_program(borealis-bench-commits SOURCES commits/main.cc commits/tpcb_load.cc
                 DEPS storage_client locks wire rpc config obs env base)

# What the machine alone costs, without any code of ours: plain system calls.
add_executable(borealis-bench-floor floor/floor.c)
set_target_properties(borealis-bench-floor PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

# Frames, plain and by TLS.
borealis_program(borealis-bench-frames SOURCES frames/main.cc DEPS rpc tls pki config env base)

borealis_program(borealis-bench-tpcc
                 SOURCES tpcc/inputs.cc tpcc/loader.cc tpcc/main.cc tpcc/terminal.cc
                 DEPS sql_client config env base)
