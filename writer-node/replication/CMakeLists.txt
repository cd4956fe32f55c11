# Logical replication out: reads and trims the change feed, keeps slots, and encodes pgoutput.
borealis_module(replication DEPS binder parser catalog txn storage_client sql wire env obs base)
borealis_fuzzer(replication_fuzz SOURCES replication_fuzz.cc DEPS replication)
