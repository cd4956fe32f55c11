borealis_program(borealis-replicator
                 SOURCES main.cc follower.cc messages.cc statements.cc tables.cc target.cc
                 DEPS base config env obs sql_client)
