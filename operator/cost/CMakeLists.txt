borealis_module(cost DEPS base api specs EXTERNAL json)
