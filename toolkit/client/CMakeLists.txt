borealis_module(kube_client DEPS base env kube EXTERNAL json PRIVATE_EXTERNAL curl yaml openssl)
