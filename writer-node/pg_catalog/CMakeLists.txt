# Computes the rows of pg_catalog and information_schema from a catalog snapshot. The tables'
# descriptors are part of the module catalog, whose namespace this module shares.
borealis_module(pg_catalog DEPS catalog sql base)
