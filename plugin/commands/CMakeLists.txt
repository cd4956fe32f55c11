borealis_module(commands
  DEPS base env sql_client kube specs cost kube_client clusters cli console
  EXTERNAL json
  PRIVATE_EXTERNAL zlib)
