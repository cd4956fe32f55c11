# Prints stored definitions as SQL, and answers the catalog look-ups of SQL functions. It works on
# the trees of the module binder, whose namespace it shares.
borealis_module(sql_printer DEPS binder pg_catalog parser catalog sql base)
