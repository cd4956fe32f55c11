# Replaces operator new and delete in the programs that link it: block_cache.h.
borealis_module(heap DEPS base)
