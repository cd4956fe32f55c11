# Clients, the links to writers, and which client gets a session where.
borealis_module(proxy_pool DEPS base env obs pki tls rpc pooling proxy_protocol)
