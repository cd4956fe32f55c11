borealis_module(specs DEPS base api connection_rules EXTERNAL json)
