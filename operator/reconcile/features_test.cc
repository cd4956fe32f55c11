// Tests TLS, Secrets, policies, parameters, readers, autoscaling and finalizers on the fake API.
#include "common/pki/issue.h"
#include "operator/reconcile/cluster/cluster_test_util.h"
#include "operator/reconcile/database/controllers.h"
#include "operator/reconcile/parameters/parameters.h"
#include "operator/reconcile/pod_view.h"
#include "operator/reconcile/secrets/store.h"
#include "operator/reconcile/security/security.h"
#include "operator/specs/tls.h"

namespace borealis::reconcile {
namespace {

class FeaturesTest : public ClusterTest {
 protected:
  FeaturesTest() : ClusterTest(1) {}

  // Also gives each pod an address of its own.
  void Healthy() {
    ClusterTest::Healthy();
    int host = 0;
    for (const std::string& name : api_.Names(kube::Pods())) {
      const Json patch = {{"status", {{"podIP", "10.0.1." + std::to_string(++host)}}}};
      ASSERT_TRUE(api_.Patch(kube::Pods(), "ns", name, patch, {}).ok());
    }
  }
  Json Object(const kube::Resource& resource, const std::string& name) {
    return reader_.Get(resource, "ns", name);
  }
  void Put(const kube::Resource& resource, const std::string& name, Json object) {
    object["metadata"].update({{"name", name}, {"namespace", "ns"}});
    ASSERT_TRUE(api_.Create(resource, object).ok());
  }
  std::string Revision(const std::string& pod) {
    return nodes_.beats[pod].settings.parameters_revision;
  }
  // Lets a second pass, in which each writer runs statements; those of `failing` fail.
  void Traffic(const std::string& failing) {
    for (const char* writer : {"shop-w-0", "shop-w-1", "shop-w-2"}) {
      nodes_.beats[writer].load.statements += 100;
      nodes_.beats[writer].load.errors += writer == failing ? 100 : 0;
    }
    world_.RunFor(std::chrono::seconds(1));
    Settle(1);
  }
};

TEST_F(FeaturesTest, ANewClusterWithTlsStartsAtTheLastStepAndComesToRest) {
  Spec({{"tls", {{"mode", "Required"}}}});
  Healthy();
  const Json pod = Object(kube::Pods(), "shop-w-0");
  EXPECT_EQ(specs::TlsStepOf(pod), specs::TlsStep::kRequire);
  EXPECT_EQ(pod.dump().find("shop-w-1.key"), std::string::npos) << "it mounts only its own key";
  EXPECT_TRUE(nodes_.targets["shop-w-0"].tls);
  const specs::SecretData app = DataOf(Object(kube::Secrets(), "shop-app"));
  EXPECT_TRUE(app.at("uri").ends_with("?sslmode=require"));
  EXPECT_EQ(app.at("ca.crt"), DataOf(Object(kube::Secrets(), "shop-ca")).at("tls.crt"));
  const uint64_t writes = api_.writes();
  Settle();
  EXPECT_EQ(api_.writes(), writes);
}

TEST_F(FeaturesTest, AMissingAuthorityLeavesARunningClusterAlone) {
  Healthy();
  const Json before = Object(kube::Pods(), "shop-w-0");
  Spec({{"tls", {{"mode", "Preferred"}, {"caSecretName", "mine"}}}});
  Settle();
  EXPECT_EQ(Waiting(), "certificates: the Secret mine does not exist");
  EXPECT_EQ(api_.Names(kube::Pods()).size(), 4U);
  EXPECT_EQ(Object(kube::Pods(), "shop-w-0"), before);
}

TEST_F(FeaturesTest, CertManagersCertificateIsShownOnceItExistsAndOutlastsItsSecret) {
  Spec({{"tls", {{"mode", "Preferred"}, {"issuerRef", {{"name", "company"}}}}}});
  World();
  Settle();
  const Json request = Object(CertManagerCertificates(), "shop-server-tls")["spec"];
  EXPECT_EQ(request["issuerRef"]["name"], "company");
  EXPECT_EQ(request["dnsNames"][0], "shop.ns.svc");
  EXPECT_TRUE(HasPod("shop-w-0")) << "the cluster starts with a certificate of its own CA";

  const auto shown = [this] {
    return DataOf(Object(kube::Secrets(), "shop-tls")).at("clients.crt");
  };
  const pki::KeyPair issued =
      *pki::MakeAuthority(ClusterId(), pki::ValidFor(world_.clock().Wall(), 90));
  Put(kube::Secrets(), "shop-server-tls",
      {{"stringData", {{"tls.crt", issued.certificate_pem}, {"tls.key", issued.key_pem}}}});
  Settle(1);
  EXPECT_EQ(shown(), issued.certificate_pem);
  ASSERT_TRUE(api_.Delete(kube::Secrets(), "ns", "shop-server-tls", {}).ok());
  Settle(2);
  EXPECT_EQ(shown(), issued.certificate_pem);
}

TEST_F(FeaturesTest, PoliciesFollowTheSpec) {
  Healthy();
  const auto sql_rule = [this] {
    return Object(NetworkPolicies(), "shop-sql")["spec"]["ingress"][0];
  };
  EXPECT_FALSE(sql_rule().contains("from"));
  Spec({{"networkPolicy", {{"clients", Json::array()}}}});
  Settle(1);
  EXPECT_EQ(sql_rule()["from"].size(), 2U) << "the operator, and the cluster's own pods";
  Spec({{"networkPolicy", nullptr}});
  Settle(1);
  EXPECT_FALSE(sql_rule().contains("from"));
  Spec({{"networkPolicy", {{"enabled", false}}}});
  Settle(1);
  EXPECT_TRUE(api_.Names(NetworkPolicies()).empty());
}

TEST_F(FeaturesTest, OnlyParametersThatNeedItRestartPods) {
  Healthy();
  Spec({{"options", {{"work_mem", "8MB"}, {"storage.log-level", "debug"}}}});
  Settle();
  const std::string first = Revision("shop-w-0");
  EXPECT_NE(first, "");
  EXPECT_EQ(Status()["summary"], "ready");
  Spec({{"options", {{"wrong", 1}}}});
  Settle();
  EXPECT_EQ(Waiting(), "valid parameters: wrong is no parameter");
  EXPECT_EQ(Revision("shop-w-0"), first);
  Spec({{"options", {{"wrong", nullptr}, {"max_connections", 50}}}});
  Settle(1);
  EXPECT_EQ(ConditionOf(Object(kube::MultiMasterClusters(), "shop"), "RestartRequired")["message"],
            "3 pods run with an earlier configuration");
}

TEST_F(FeaturesTest, AHarmfulSetReachesOneWriterAndIsNotTriedAgain) {
  Healthy();
  nodes_.beats["shop-w-1"].sessions = 5;
  Put(ParameterGroups(), "group", {{"spec", {{"parameters", {{"statement_timeout", 1}}}}}});
  Spec({{"parameters", {{"groupRef", {{"name", "group"}}}, {"trial", {{"seconds", 5}}}}}});
  Settle(2);
  EXPECT_NE(Revision("shop-w-1"), "");
  EXPECT_EQ(Revision("shop-w-0"), "");
  Traffic("shop-w-1");
  for (int second = 0; second < 10; ++second) {
    EXPECT_EQ(Revision("shop-w-0") + Revision("shop-w-1"), "");
    Traffic("");
  }
  EXPECT_NE(Waiting().find("taken back after a trial on shop-w-1"), std::string::npos);

  Spec({{"options", {{"statement_timeout", "1min"}}}});
  for (int second = 0; second < 8; ++second) Traffic("");
  EXPECT_NE(Revision("shop-w-0"), "");
  EXPECT_EQ(Waiting(), "");
}

TEST_F(FeaturesTest, TheReaderEndpointMovesToReadersOnceOneServes) {
  Healthy();
  const auto role = [this] {
    return Object(kube::Services(), "shop-ro")["spec"]["selector"][specs::kRoleLabel];
  };
  EXPECT_EQ(Object(kube::Services(), "shop-ro")["spec"]["ports"][0]["targetPort"], 5433);
  Spec({{"readers", {{"replicas", 1}}}});
  Settle();
  EXPECT_EQ(role(), "writer");
  Up("shop-r-0");
  Settle();
  EXPECT_EQ(role(), "reader");
  EXPECT_NE(Object(kube::Pods(), "shop-r-0").dump().find("\"--read-only\""), std::string::npos);
}

TEST_F(FeaturesTest, TheAutoscalerSetsTheReplicas) {
  Healthy();
  Spec({{"writers",
         {{"autoscaling", {{"min", 2}, {"max", 4}, {"cpuPercent", 50}, {"scaleUpSeconds", 2}}}}}});
  for (auto& [name, beat] : nodes_.beats) beat.load.cpu_millicores = 900;
  Settle();
  EXPECT_FALSE(HasPod("shop-w-3"));
  for (int second = 0; second < 3; ++second) Traffic("");
  EXPECT_TRUE(HasPod("shop-w-3"));
  EXPECT_EQ(Object(kube::MultiMasterClusters(), "shop")["spec"]["writers"]["replicas"], 4);
}

TEST_F(FeaturesTest, AFinalizerGivesUpOnAClusterThatDoesNotServe) {
  World();
  Settle();  // no pod comes up
  const Controller controller = DatabaseController(
      {api_, reader_, nodes_, events_, world_.clock(), random_, {"s", "w", "c"}, {}});
  const Json metadata = {
      {"finalizers", Json::array({"borealisdb.io/drop"})},
      {"deletionTimestamp",
       kube::FormatTime(world_.clock().Wall().time_since_epoch().count() / 1'000'000)}};
  for (const std::string cluster : {"shop", "gone"}) {
    Put(Databases(), cluster,
        {{"metadata", metadata},
         {"spec", {{"clusterRef", {{"name", cluster}}}, {"reclaimPolicy", "Delete"}}},
         {"status", {{"applied", Status()["clusterId"]}}}});
  }
  const auto held = [&](const std::string& name) {
    controller.reconcile("ns", name);
    return !kube::At(Object(Databases(), name), {"metadata", "finalizers"}).empty();
  };
  EXPECT_FALSE(held("gone"));
  EXPECT_TRUE(held("shop"));
  world_.RunFor(std::chrono::seconds(61));
  EXPECT_FALSE(held("shop"));
}

}  // namespace
}  // namespace borealis::reconcile
