borealis_module(service DEPS base wire env rpc obs proto raft replica apply certifier leases locks mvcc TEST_DEPS mvcc_doubles testing
               TEST_SECONDS 240)
