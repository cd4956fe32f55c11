borealis_module(reconcile DEPS base env obs pki tls sql_client kube api cron specs cost monitoring nodes runtime EXTERNAL json
  TEST_SECONDS 300 TEST_DEPS kube_doubles testing NO_UNITY chaostest/reconciler.cc)
