# Runs the bodies of routines: the PL/pgSQL parser and interpreter, and functions written in SQL.
borealis_module(plpgsql DEPS executor planner binder parser catalog sql base)
borealis_fuzzer(plpgsql_fuzz
  SOURCES plpgsql_fuzz.cc conditions.cc parse.cc parse_commands.cc parse_control.cc parse_tokens.cc
  DEPS parser)
