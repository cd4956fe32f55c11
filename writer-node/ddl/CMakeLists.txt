# Runs the statements that define schema objects, from the syntax tree to the catalog's rows.
borealis_module(ddl DEPS plpgsql executor binder parser catalog txn sql wire env base
  TEST_DEPS pg_catalog fake_storage buffer_pool TEST_SECONDS 120)
