borealis_module(clusters DEPS base env sql_client kube specs kube_client EXTERNAL json)
