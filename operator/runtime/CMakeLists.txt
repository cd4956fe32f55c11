borealis_module(runtime DEPS base env obs kube EXTERNAL json
  TEST_DEPS kube_doubles testing)
