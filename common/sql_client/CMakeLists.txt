# A SQL session over libpq, for the operator and the chaos program.
borealis_module(sql_client DEPS base env PRIVATE_EXTERNAL libpq)
