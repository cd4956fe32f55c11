# The program of a writer, and the command line of the administrative calls.
borealis_program(borealis-writer SOURCES main.cc flags.cc memory_budget.cc load_meter.cc writer.cc
                 DEPS heap base config connection_rules env fault obs rpc tls tuning proto session replication catalog txn spill sql buffer_pool storage_client pgwire)
borealis_program(borealis-ctl SOURCES ctl.cc ctl_certs.cc ctl_fault.cc DEPS base config env pki proto rpc tls)
