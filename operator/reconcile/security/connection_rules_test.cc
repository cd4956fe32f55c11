// Tests spec.connectionRules on the fake API.
#include "common/pki/issue.h"
#include "operator/reconcile/cluster/cluster_test_util.h"

namespace borealis::reconcile {
namespace {

class ConnectionRulesTest : public ClusterTest {
 protected:
  ConnectionRulesTest() : ClusterTest(1) {}

  void SetRules(const std::vector<std::string>& rules) { Spec({{"connectionRules", rules}}); }
  bool HasFlag(const std::string& pod, const std::string& flag) {
    const Json command =
        reader_.Get(kube::Pods(), "ns", pod).at("/spec/containers/0/command"_json_pointer);
    return std::count(command.begin(), command.end(), flag) == 1;
  }
};

TEST_F(ConnectionRulesTest, WritersGetTheOperatorsRuleFirstAndPoolersInsistOnRules) {
  Spec({{"pooler", {{"replicas", 1}}}});
  SetRules({"# nobody", "host all a$(b) all reject"});
  Healthy();
  EXPECT_TRUE(HasFlag("shop-w-0",
                      "--connection-rules=host all postgres,borealis_operator all scram-sha-256\n"
                      "# nobody\nhost all a$$(b) all reject"));
  EXPECT_TRUE(HasFlag("shop-pooler-0", "--require-connection-rules=true"));
}

TEST_F(ConnectionRulesTest, ABadRuleIsNamedAndLeavesThePodsAlone) {
  Healthy();
  const Json before = reader_.Get(kube::Pods(), "ns", "shop-w-0");
  for (const auto& [rule, cause] :
       {std::pair{"host all all all trust", "the method \"trust\" is not supported"},
        {"host all all all md5\nhost all all all md5", "an item must be one whole line"},
        {"hostssl all all all cert", "checking a client's certificate needs TLS"}}) {
    SetRules({"host all all all md5", rule});
    Settle();
    EXPECT_TRUE(
        Waiting().starts_with(std::string("connection rules: spec.connectionRules[1]: ") + cause))
        << Waiting();
    EXPECT_EQ(reader_.Get(kube::Pods(), "ns", "shop-w-0"), before);
  }
}

TEST_F(ConnectionRulesTest, AnOlderReleaseGetsNoWriterWithoutTheRules) {
  Spec({{"version", "0.2.0"}});
  SetRules({"host all all all reject"});
  World();
  Settle();
  EXPECT_EQ(Waiting(), "connection rules: release 0.2.0 cannot enforce them");
  EXPECT_FALSE(HasPod("shop-w-0"));
}

TEST_F(ConnectionRulesTest, WritersAndPoolersStartOnceTheClientsAuthorityExists) {
  Spec({{"pooler", {{"replicas", 1}}},
        {"tls", {{"mode", "Preferred"}, {"clientCaSecretName", "people"}}}});
  SetRules({"hostssl all all all cert"});
  World();
  Settle();
  EXPECT_EQ(Waiting(), "connection rules: the Secret people does not exist");
  EXPECT_FALSE(HasPod("shop-w-0"));
  const pki::KeyPair ca =
      *pki::MakeAuthority(ClusterId(), pki::ValidFor(world_.clock().Wall(), 90));
  const Json secret = {{"metadata", {{"name", "people"}, {"namespace", "ns"}}},
                       {"stringData", {{"ca.crt", ca.certificate_pem}}}};
  ASSERT_TRUE(api_.Create(kube::Secrets(), secret).ok());
  Settle();
  for (const char* pod : {"shop-w-0", "shop-pooler-0"}) {
    EXPECT_TRUE(HasFlag(pod, "--client-tls-ca=/etc/borealis/client-ca/ca.crt")) << pod;
    EXPECT_NE(reader_.Get(kube::Pods(), "ns", pod).dump().find(R"("secretName":"people")"),
              std::string::npos);
  }
}

}  // namespace
}  // namespace borealis::reconcile
