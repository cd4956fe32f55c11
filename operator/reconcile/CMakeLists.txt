borealis_module(reconcile DEPS base env obs kube api specs nodes runtime EXTERNAL json
  TEST_DEPS testing NO_UNITY chaostest/reconciler.cc)
