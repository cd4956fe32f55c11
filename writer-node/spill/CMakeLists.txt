borealis_module(spill DEPS env base)
