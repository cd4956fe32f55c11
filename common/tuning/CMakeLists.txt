# Parameters that an operator changes on running members and writers.
borealis_module(tuning DEPS base config env obs pki proto rpc tls)
