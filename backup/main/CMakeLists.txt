borealis_program(borealis-backup SOURCES main.cc commands.cc daemon.cc flags.cc reports.cc
                 crashing_store.cc
                 DEPS base config env obs rpc tls object_store archive backup_jobs)
