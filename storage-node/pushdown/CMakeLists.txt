# A member's part of Parallel Query. Apart from the service, so that the simulator need not link SQL.
borealis_module(pushdown DEPS columns fragment sql wire mvcc env base TEST_DEPS mvcc_doubles obs)
