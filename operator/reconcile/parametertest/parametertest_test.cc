// A ParameterTest on an API server in memory; the test plays the clone's controller and the Jobs.
#include "operator/reconcile/parametertest/parametertest.h"

#include "operator/reconcile/chaostest/chaostest_test_util.h"
#include "operator/reconcile/parameters/record.h"
#include "operator/specs/parametertest.h"

namespace borealis::reconcile {
namespace {

class ParameterTestTest : public ChaosTestTest {
 protected:
  void Start(const char* spec) {
    Json source = Json::parse(R"({"metadata": {"name": "shop", "namespace": "ns"},
      "spec": {"options": {"work_mem": "8MB"},
               "serviceTemplate": {"spec": {"type": "LoadBalancer"}},
               "backup": {"volume": {"claimName": "b"}},
               "writers": {"podTemplate": {"metadata": {"labels": {"app": "db"}}}}},
      "status": {"observedGeneration": 1, "storage": {"size": "30Gi"},
                 "conditions": [{"type": "Ready", "status": "True"}]}})");
    ASSERT_TRUE(api_.Create(kube::MultiMasterClusters(), source).ok());
    ParameterRecord record;
    record.accepted = MakeParameterSet({{"work_mem", "8MB"}, {"lock_timeout", "1s"}});
    ASSERT_TRUE(
        api_.Create(kube::ConfigMaps(), ParameterConfigMap(*api::ParseCluster(source), record))
            .ok());
    Json test = {{"metadata", {{"name", "t"}, {"namespace", "ns"}}}, {"spec", Json::parse(spec)}};
    test["spec"]["clusterRef"]["name"] = "shop";
    ASSERT_TRUE(api_.Create(ParameterTests(), test).ok());
  }

  // Reconciles often enough to reach a wait, each time with a new controller, and returns the
  // phase.
  std::string Settle() {
    const Context context{api_,           reader_, nodes_,          events_,
                          world_.clock(), random_, {"s", "w", "c"}, {}};
    for (int i = 0; i < 3; ++i) {
      EXPECT_TRUE(ParameterTestController(context).reconcile("ns", "t").status.ok());
    }
    return Report()["phase"];
  }
  Json Report() { return api_.Get(ParameterTests(), "ns", "t")->at("status"); }
  Json Clone() { return *api_.Get(kube::MultiMasterClusters(), "ns", Report()["clone"]); }

  void CloneTakesItsOptions(const char* reason = "Applied") {
    Json clone = Clone();
    const bool applied = reason == std::string("Applied");
    const auto options = clone["spec"]["options"].get<specs::ParameterValues>();
    const Json status = {{"observedGeneration", clone["metadata"]["generation"]},
                         {"parameters", {{"revision", MakeParameterSet(options).revision}}},
                         {"conditions",
                          {{{"type", "Ready"}, {"status", "True"}},
                           {{"type", "ParametersApplied"},
                            {"status", applied ? "True" : "False"},
                            {"reason", reason}}}}};
    ASSERT_TRUE(api_.Patch(kube::MultiMasterClusters(), "ns", kube::Name(clone),
                           {{"status", status}}, {.subresource = "status"})
                    .ok());
  }

  Json LoadJob(const std::string& run) {
    return *api_.Get(kube::Jobs(), "ns", kube::Name(Clone()) + "-" + run);
  }
  void EndLoad(const std::string& run, int per_second, int p95_us) {
    const Json load = {{"transactions", per_second}, {"perSecond", per_second}, {"p95Us", p95_us}};
    const Json terminated = {{"exitCode", 0}, {"message", Json({{"load", load}}).dump()}};
    Json pod = LoadJob(run)["spec"]["template"];
    pod["metadata"].update(
        {{"name", run},
         {"namespace", "ns"},
         {"ownerReferences", specs::OwnerReferences("Job", run, kube::Uid(LoadJob(run)))}});
    pod["status"]["containerStatuses"][0] = {{"name", "chaos"},
                                             {"state", {{"terminated", terminated}}}};
    ASSERT_TRUE(api_.Create(kube::Pods(), pod).ok());
  }

  void ReachApplying(const char* spec = R"({"options": {"work_mem": "1MB"}})") {
    Start(spec);
    ASSERT_EQ(Settle(), "Cloning");
    CloneTakesItsOptions();
    ASSERT_EQ(Settle(), "MeasuringBefore");
    EndLoad("before", 1000, 2000);
    ASSERT_EQ(Settle(), "Applying");
  }
};

TEST_F(ParameterTestTest, MeasuresBeforeAndAfterTheChange) {
  ReachApplying();
  EXPECT_EQ(Report()["changes"], Json::parse(R"([{"name": "lock_timeout", "before": "1s"},
      {"name": "work_mem", "before": "8MB", "after": "1MB"}])"));
  EXPECT_EQ(Clone()["spec"]["options"], Json({{"work_mem", "1MB"}}));
  CloneTakesItsOptions();
  ASSERT_EQ(Settle(), "MeasuringAfter");
  EndLoad("after", 900, 2500);
  EXPECT_EQ(Settle(), "Passed");
  EXPECT_EQ(Report()["message"],
            "throughput 1000 to 900 a second, p95 2 to 2.5 ms, errors 0 to 0%");
  EXPECT_EQ(Report()["change"]["throughputPercent"], -10);
  EXPECT_EQ(Clone()["spec"]["hibernate"], true);
}

TEST_F(ParameterTestTest, FailsBeyondALimit) {
  ReachApplying(R"({"options": {"work_mem": "1MB"}, "keepClone": true})");
  CloneTakesItsOptions();
  Settle();
  EndLoad("after", 1000, 3100);
  EXPECT_EQ(Settle(), "Failed");
  EXPECT_THAT(Report()["message"].get<std::string>(),
              ::testing::HasSubstr("3.1 ms (beyond maxLatencyIncreasePercent)"));
  EXPECT_FALSE(Clone()["spec"].contains("hibernate"));
}

TEST_F(ParameterTestTest, FailsIfTheCloneRefusesTheParameters) {
  ReachApplying();
  CloneTakesItsOptions("ParametersRefused");
  EXPECT_EQ(Settle(), "Failed");
}

TEST_F(ParameterTestTest, TheCloneSharesNothingThatReachesOutside) {
  Start(R"({"clone": {"storage": {"members": 1}}})");
  Settle();
  Json spec = Clone()["spec"];
  EXPECT_FALSE(spec.contains("backup") || spec.contains("serviceTemplate"));
  EXPECT_FALSE(spec["writers"]["podTemplate"]["metadata"].contains("labels"));
  EXPECT_EQ(spec["storage"]["size"], "30Gi");
  EXPECT_EQ(spec["storage"]["members"], 1);
  EXPECT_TRUE(api::ParseCluster(Clone()).ok());
}

TEST_F(ParameterTestTest, DollarSignsSurviveKubelet) {
  ReachApplying(
      R"x({"load": {"type": "SQL", "transactions": [{"statements": ["SELECT $$$(A)$$"]}]}})x");
  EXPECT_THAT(LoadJob("before").dump(), ::testing::HasSubstr("SELECT $$$$$$(A)$$$$"));
}

TEST_F(ParameterTestTest, NoChangeIsAnError) {
  Start(R"({"options": {"lock_timeout": "1s"}})");
  EXPECT_EQ(Settle(), "Error");
  EXPECT_EQ(api_.Names(kube::MultiMasterClusters()).size(), 1u);
}

TEST_F(ParameterTestTest, WaitsForItsGroup) {
  Start(R"({"groupRef": {"name": "next"}})");
  EXPECT_EQ(Settle(), "Pending");
  EXPECT_EQ(Report()["message"], "the ParameterGroup next does not exist");
}

}  // namespace
}  // namespace borealis::reconcile
