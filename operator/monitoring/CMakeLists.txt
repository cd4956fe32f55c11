borealis_module(monitoring DEPS base api specs EXTERNAL json)
