borealis_module(cli DEPS base env kube kube_client EXTERNAL json)
