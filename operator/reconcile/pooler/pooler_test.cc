// Tests spec.pooler on the fake API.
#include "operator/specs/pooler.h"

#include "operator/reconcile/cluster/cluster_test_util.h"
#include "operator/reconcile/secrets/store.h"
#include "operator/reconcile/security/security.h"

namespace borealis::reconcile {
namespace {

class PoolerTest : public ClusterTest {
 protected:
  PoolerTest() : ClusterTest(1) {}

  void Start(const Json& more = Json::object()) {
    Spec({{"pooler", {{"replicas", 2}}}});
    Spec(more);
    Healthy();
  }
  Json Pod(const std::string& name) { return reader_.Get(kube::Pods(), "ns", name); }
  std::string RoleBehind(const std::string& service) {
    return kube::TextAt(reader_.Get(kube::Services(), "ns", service),
                        {"spec", "selector", specs::kRoleLabel});
  }
  // Says whether the pod of that name is still the same one.
  bool Stays(const Json& pod) {
    const Json now = Pod(kube::Name(pod));
    return kube::Uid(now) == kube::Uid(pod) && !kube::BeingDeleted(now);
  }
};

TEST_F(PoolerTest, TakesOverTheEndpointsWithCertificatesAndComesToRest) {
  Start({{"tls", {{"mode", "Required"}}}});
  EXPECT_EQ(RoleBehind("shop"), "pooler");
  EXPECT_EQ(RoleBehind("shop-ro"), "pooler");
  EXPECT_EQ(RoleBehind("shop-w-0"), "writer");
  EXPECT_EQ(Status()["pooler"]["ready"], 2);
  const Json secret = reader_.Get(kube::Secrets(), "ns", "shop-tls");
  const Json pod = Pod("shop-pooler-0");
  for (const Json& item : pod.at("/spec/volumes/0/secret/items"_json_pointer)) {
    EXPECT_TRUE(secret["data"].contains(item["key"])) << item;
  }
  EXPECT_EQ(DataOf(reader_.Get(kube::Secrets(), "ns", "shop-app")).at("jdbc-uri").find("shop-w-"),
            std::string::npos);
  EXPECT_NE(pod.dump().find("proxy.key"), std::string::npos);
  EXPECT_FALSE(reader_.Get(NetworkPolicies(), "ns", "shop-pooler").is_null());
  const uint64_t writes = api_.writes();
  Settle();
  EXPECT_EQ(api_.writes(), writes);
}

TEST_F(PoolerTest, TheEndpointsWaitUntilAllWritersAcceptLinks) {
  Healthy();
  Spec({{"pooler", Json::object()}});
  Settle(1);
  Up("shop-pooler-0");
  Settle(1);
  EXPECT_EQ(RoleBehind("shop"), "writer");
}

TEST_F(PoolerTest, AChangeReplacesOnePodAtATime) {
  Start();
  const Json first = Pod("shop-pooler-0"), second = Pod("shop-pooler-1");
  Spec({{"pooler", {{"maxClients", 5}}}});
  Settle();
  EXPECT_FALSE(Stays(first));
  EXPECT_TRUE(Stays(second));
  EXPECT_EQ(RoleBehind("shop"), "pooler");
}

TEST_F(PoolerTest, AnotherReleaseReplacesNoPod) {
  Start();
  const auto cluster = api::ParseCluster(*api_.Get(kube::MultiMasterClusters(), "ns", "shop"));
  const auto pod_of = [&](const char* image) {
    return *specs::PoolerPod(*cluster, {}, 0, {.revision = {"0.2", {image, "", ""}}});
  };
  const Json before = pod_of("r/borealis-storage:1"), after = pod_of("r/borealis-storage:2");
  EXPECT_EQ(after["spec"]["containers"][0]["image"], "r/borealis-proxy:2");
  EXPECT_EQ(before["metadata"], after["metadata"]);
}

TEST_F(PoolerTest, RemovingItGivesTheEndpointsBack) {
  Start();
  const Json pod = Pod("shop-pooler-0");
  Spec({{"pooler", nullptr}});
  Settle();
  EXPECT_EQ(RoleBehind("shop"), "writer");
  EXPECT_FALSE(Stays(pod));
  EXPECT_FALSE(Status().contains("pooler"));
}

}  // namespace
}  // namespace borealis::reconcile
