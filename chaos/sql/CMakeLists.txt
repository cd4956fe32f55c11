borealis_module(chaos_sql DEPS base env sql_client)
