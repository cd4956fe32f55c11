#include <gmock/gmock.h>

#include "operator/reconcile/cluster/cluster_test_util.h"

namespace borealis::reconcile {
namespace {

using ::testing::HasSubstr;

class DrillTest : public ClusterTest {
 protected:
  void SetUp() override {
    Healthy();
    Spec({{"upgrade", {{"drillRef", {{"name", "weekly"}}}}}});
    Settle();
  }
  void DefineDrill() {
    const Json drill = Json::parse(R"({"metadata": {"name": "weekly", "namespace": "ns"},
      "spec": {"clusterRef": {"name": "other"}, "schedule": "@weekly"}})");
    ASSERT_TRUE(api_.Create(kube::ChaosTests(), drill).ok());
    Settle();
  }
  Json DrillRun() { return reader_.List(kube::ChaosTests(), "ns").front(); }
  void EndRun(const char* phase) {
    const Json patch = {{"status", {{"phase", phase}}}};
    ASSERT_TRUE(api_.Patch(kube::ChaosTests(), "ns", kube::Name(DrillRun()), patch, {}).ok());
    Settle();
  }
  // Trying the new images is the first step of an upgrade.
  bool UpgradeStarted() { return HasPod("shop-preflight"); }
};

TEST_F(DrillTest, AnUpgradeStartsOnlyAfterItsOwnRunHasPassed) {
  Spec({{"version", "0.3.1"}});
  Settle();
  EXPECT_THAT(Waiting(), HasSubstr("does not exist"));
  DefineDrill();
  EXPECT_EQ(DrillRun()["spec"], Json::parse(R"({"clusterRef": {"name": "shop"}})"));
  EXPECT_TRUE(ClusterIsReady(reader_.Get(kube::MultiMasterClusters(), "ns", "shop")))
      << "the run waits for that";
  EndRun("Failed");
  EXPECT_THAT(Waiting(), HasSubstr("ended as Failed"));
  EXPECT_FALSE(UpgradeStarted());

  ASSERT_TRUE(api_.Delete(kube::ChaosTests(), "ns", kube::Name(DrillRun()), {}).ok());
  Settle();
  EXPECT_FALSE(UpgradeStarted());
  EndRun("Passed");
  EXPECT_TRUE(UpgradeStarted());
}

TEST_F(DrillTest, NoDrillRunsWithoutAnUpgrade) {
  Spec({{"version", "0.3"}});
  DefineDrill();
  EXPECT_EQ(api_.Names(kube::ChaosTests()).size(), 1U);
}

}  // namespace
}  // namespace borealis::reconcile
