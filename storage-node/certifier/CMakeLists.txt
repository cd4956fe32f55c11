borealis_module(certifier DEPS base TEST_DEPS testing TEST_SECONDS 120 OPTIMIZE_TESTS)
