# One client's exchange with its sessions, and what it is told when one is lost. Pure.
borealis_module(proxy_protocol DEPS base pooling)
