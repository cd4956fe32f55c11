borealis_program(borealis-proxy SOURCES main.cc flags.cc
                 DEPS base config env obs pki rpc tls pooling proxy_protocol proxy_pool)
