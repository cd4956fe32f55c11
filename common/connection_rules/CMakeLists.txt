# Rules for who may connect from where, in the format of PostgreSQL's pg_hba.conf. Pure.
borealis_module(connection_rules DEPS base)
