borealis_module(commands
  DEPS base env sql_client kube specs cost kube_client clusters cli
  EXTERNAL json
  PRIVATE_EXTERNAL zlib)
