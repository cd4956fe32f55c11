# An HTTP server with blocking handlers. The only user of libmicrohttpd.
borealis_module(console_http DEPS base PRIVATE_EXTERNAL microhttpd)
