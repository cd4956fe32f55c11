borealis_module(fault DEPS base env proto rpc TEST_DEPS testing)
