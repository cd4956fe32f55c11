borealis_module(kube
  DEPS base env
  EXTERNAL json
  PRIVATE_EXTERNAL cpprest yaml openssl threads
  DOUBLES testing/fake_api.cc)
