#include "operator/reconcile/chaostest/chaostest_test_util.h"

namespace borealis::reconcile {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;

class FaultsTest : public ChaosTestTest {
 protected:
  void Make(const char* text) {
    Json fault = Json::parse(text);
    fault["at"] = "0s";
    Cluster(true);
    TestOf({{"faults", Json::array({fault})}});
    Begin();
    ASSERT_TRUE(Run().status.ok());
  }
};

TEST_F(FaultsTest, APartitionCutsTheLeadersZoneOffOnBothSides) {
  Make(R"({"type": "PartitionZone", "target": {"role": "Leader"}, "durationSeconds": 3})");
  EXPECT_THAT(nodes_.calls, ElementsAre("fault 1 10.0.0.1:7001 3000 0 10.0.0.2 10.0.0.3",
                                        "fault 1 10.0.0.4:7001 3000 0 10.0.0.2 10.0.0.3",
                                        "fault 1 10.0.0.2:7001 3000 0 10.0.0.1 10.0.0.4",
                                        "fault 1 10.0.0.3:7001 3000 0 10.0.0.1 10.0.0.4"));
  EndJob();
  EXPECT_EQ(Text("phase"), "Passed") << Text("message");
}

TEST_F(FaultsTest, ADiskFaultInAZoneSparesItsWriter) {
  Make(R"({"type": "SlowDisk", "target": {"zone": "zone-1"}, "durationSeconds": 2})");
  EXPECT_THAT(nodes_.calls, ElementsAre("fault 3 10.0.0.1:7001 2000 100"));
}

TEST_F(FaultsTest, APowerLossDeletesNoPod) {
  Make(R"({"type": "PowerLoss", "target": {"zone": "zone-1"}})");
  EXPECT_THAT(nodes_.calls, ElementsAre("fault 6 10.0.0.1:7001 0 0", "crash writer 10.0.0.4:7001"));
  EXPECT_EQ(PodsLeft(), 5U);
}

TEST_F(FaultsTest, AnUnknownZoneIsAnError) {
  Make(R"({"type": "PartitionZone", "target": {"zone": "nowhere"}, "durationSeconds": 3})");
  world_.clock().Advance(std::chrono::seconds(6));
  Run();
  EndJob();
  EXPECT_EQ(Text("phase"), "Error");
  EXPECT_THAT(Text("message"), HasSubstr("no such pod was up"));
}

TEST_F(FaultsTest, NoFaultIsMadeAfterTheLoadHasEnded) {
  Make(R"({"type": "PowerLoss", "target": {"zone": "zone-4"}})");
  world_.clock().Advance(std::chrono::seconds(60));
  Run();
  EXPECT_FALSE(Status().contains("faults"));
  EndJob();
  EXPECT_THAT(Text("message"), HasSubstr("not every fault was made"));
}

TEST_F(FaultsTest, ADrainWaitsForTheBudgetAndSparesReplacements) {
  api_.Refuse(kube::testing::Evictions(), ResourceExhausted("the budget"));
  Make(R"({"type": "DrainNode", "target": {"role": "Leader"}})");
  EXPECT_EQ(PodsLeft(), 5U);
  ASSERT_TRUE(api_.Delete(kube::Pods(), "ns", "shop-w-0", {}).ok());
  Pod("shop-w-0", "writer", 4);
  api_.Refuse(kube::testing::Evictions(), {});
  Run();
  EXPECT_THAT(api_.Names(kube::Pods()),
              UnorderedElementsAre("shop-m-2", "shop-m-3", "shop-w-0", "t-chaos-x"));
  EndJob();
  EXPECT_EQ(Text("phase"), "Passed") << Text("message");
}

TEST_F(FaultsTest, ADrainThatIsNeverAllowedIsAnError) {
  api_.Refuse(kube::testing::Evictions(), ResourceExhausted("the budget"));
  Make(R"({"type": "DrainNode", "target": {"role": "Leader"}, "durationSeconds": 5})");
  world_.clock().Advance(std::chrono::seconds(6));
  Run();
  api_.Refuse(kube::testing::Evictions(), {});
  Run();
  EXPECT_EQ(PodsLeft(), 5U);
  EndJob();
  EXPECT_THAT(Text("message"), HasSubstr("was not evicted: the budget"));
}

TEST_F(FaultsTest, ARefusedPodIsReportedAndTriedAgain) {
  Cluster(true);
  Test("Leader");
  api_.Refuse(kube::Pods(), {Code::kUnauthenticated, "exceeded quota"});
  Run();
  EXPECT_THAT(Text("message"), HasSubstr("exceeded quota"));
  api_.Refuse(kube::Pods(), {});
  Begin();
  EXPECT_TRUE(Job()["spec"]["template"]["spec"]["containers"][0]["resources"].contains("requests"));
}

class ScheduleTest : public ChaosTestTest {
 protected:
  void Advance(int minutes) {
    world_.clock().Advance(std::chrono::minutes(minutes));
    ASSERT_TRUE(Run().status.ok());
  }
  std::string NewestRun() { return api_.Names(kube::ChaosTests()).back(); }
  void EndRun(const char* phase) {
    ASSERT_TRUE(
        api_.Patch(kube::ChaosTests(), "ns", NewestRun(), {{"status", {{"phase", phase}}}}, {})
            .ok());
    ASSERT_TRUE(Run().status.ok());
  }
  size_t Runs() { return api_.Names(kube::ChaosTests()).size() - 1; }
};

TEST_F(ScheduleTest, RunsOneAtATimeAndKeepsAHistory) {
  TestOf({{"schedule", "10 * * * *"}, {"historyLimit", 2}});
  Advance(9);
  EXPECT_EQ(Runs(), 0U);
  Advance(1);
  EXPECT_EQ(Runs(), 1U);
  EXPECT_FALSE((*api_.Get(kube::ChaosTests(), "ns", NewestRun()))["spec"].contains("schedule"));
  Advance(60);
  Advance(10);
  EndRun("Failed");
  EXPECT_EQ(Runs(), 1U) << "the time that passed during the run is skipped";
  EXPECT_EQ(Text("phase"), "Failed");
  for (const int minutes : {50, 60}) {
    Advance(minutes);
    EndRun("Passed");
  }
  EXPECT_EQ(Runs(), 2U);
  EXPECT_EQ(Status()["history"].size(), 2U);
  EXPECT_EQ(Status()["history"][0]["name"], NewestRun());
  EXPECT_EQ(Text("phase"), "Passed");
  const uint64_t writes = api_.writes();
  Advance(1);
  EXPECT_EQ(api_.writes(), writes);
}

TEST_F(ScheduleTest, ARunWaitsForAnotherTestOfTheCluster) {
  Cluster(true);
  TestOf({{"schedule", "* * * * *"}});
  TestOf({}, "other");
  reconciler_.Reconcile("ns", "other");
  Advance(1);
  reconciler_.Reconcile("ns", NewestRun());
  EXPECT_THAT(api_.Names(kube::Jobs()), ElementsAre("other-chaos"));
}

TEST_F(ScheduleTest, ABadOrSuspendedScheduleRunsNothing) {
  TestOf({{"schedule", "61 * * * *"}});
  Advance(1);
  EXPECT_THAT(Text("message"), HasSubstr("spec.schedule: minute"));
  const Json suspended = {{"spec", {{"schedule", "* * * * *"}, {"suspend", true}}}};
  ASSERT_TRUE(api_.Patch(kube::ChaosTests(), "ns", "t", suspended, {}).ok());
  Advance(5);
  EXPECT_EQ(Text("phase"), "Pending");
  EXPECT_EQ(Runs(), 0U);
}

}  // namespace
}  // namespace borealis::reconcile
