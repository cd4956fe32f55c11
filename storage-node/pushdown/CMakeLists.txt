# A member's part of Parallel Query. Apart from the service, so that the simulator need not link SQL.
borealis_module(pushdown DEPS fragment sql mvcc env base)
