borealis_program(borealis-operator SOURCES main.cc check_writers.cc
                 DEPS base config env obs sql_client tls kube nodes runtime specs reconcile)
