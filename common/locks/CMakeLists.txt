borealis_module(locks DEPS wire base)
