// ChaosTests on an API server in memory; the test plays the Job and the nodes.
#include "operator/reconcile/chaostest/chaostest_test_util.h"

namespace borealis::reconcile {
namespace {

TEST_F(ChaosTestTest, FaultsNeedAClusterThatAllowsThem) {
  Cluster(false);
  Test("Leader");
  Run();
  EXPECT_EQ(Text("phase"), "Error");
  EXPECT_NE(Text("message").find("spec.chaos.enabled"), std::string::npos);
  EXPECT_TRUE(api_.Names(kube::Jobs()).empty());
  EXPECT_EQ(PodsLeft(), 4u);
}

TEST_F(ChaosTestTest, KillPodEndsTheProcessAndThenRemovesThePod) {
  Cluster(true);
  Test("Leader");
  Begin();
  EXPECT_TRUE(Run().status.ok());
  EXPECT_EQ(nodes_.calls, std::vector<std::string>{"crash member 10.0.0.1:7001"});
  EXPECT_FALSE(api_.Get(kube::Pods(), "ns", "shop-m-1").ok());
  ASSERT_EQ(Status()["faults"].size(), 1u);
  const Json fault = Status()["faults"][0];
  EXPECT_EQ(fault["name"], "0-killpod-leader");
  EXPECT_EQ(fault["target"], "shop-m-1");
  EXPECT_FALSE(fault["injectedAt"].get<std::string>().empty());
  EXPECT_FALSE(fault.contains("error")) << fault;
  EXPECT_TRUE(Run().status.ok());
  EXPECT_EQ(nodes_.calls.size(), 1u) << "made once";
  EndJob();
  EXPECT_EQ(Text("phase"), "Passed") << Text("message");
}

TEST_F(ChaosTestTest, AllProcessesDieBeforeTheFirstPodIsRemoved) {
  Cluster(true);
  Test("Storage", 2);
  Begin();
  EXPECT_TRUE(Run().status.ok());
  EXPECT_EQ(nodes_.pods_then, (std::vector<size_t>{5, 5}));
  EXPECT_EQ(PodsLeft(), 3u);
}

TEST_F(ChaosTestTest, FewerVictimsThanWereAskedForAreNotAPassedTest) {
  Cluster(true);
  Test("Storage", 4);
  Begin();
  EXPECT_TRUE(Run().status.ok());
  EXPECT_TRUE(nodes_.calls.empty()) << "there may be enough in a moment";
  world_.clock().Advance(std::chrono::seconds(6));
  EXPECT_TRUE(Run().status.ok());
  EXPECT_EQ(nodes_.calls.size(), 3u);
  EXPECT_EQ(kube::TextAt(Status()["faults"][0], {"error"}), "only 3 of 4 were up");
  EndJob();
  EXPECT_EQ(Text("phase"), "Error");
}

TEST_F(ChaosTestTest, WhereNobodyCouldLookNothingIsShown) {
  Cluster(true);
  Test("Leader");
  Begin();
  EXPECT_TRUE(Run().status.ok());
  EndJob(/*snapshots=*/0);
  EXPECT_EQ(Text("phase"), "Failed") << Text("message");
}

TEST_F(ChaosTestTest, AFaultThatCouldNotBeMadeIsNotAPassedTest) {
  Cluster(true);
  Test("Writer");
  Begin();
  nodes_.answer = Unsupported("crash needs --chaos-enabled");
  EXPECT_TRUE(Run().status.ok());
  EXPECT_EQ(nodes_.calls, std::vector<std::string>{"crash writer 10.0.0.4:7001"});
  EXPECT_TRUE(api_.Get(kube::Pods(), "ns", "shop-w-0").ok()) << "it still runs";
  EXPECT_NE(kube::TextAt(Status()["faults"][0], {"error"}).find("--chaos-enabled"),
            std::string::npos);
  EndJob();
  EXPECT_EQ(Text("phase"), "Error");
}

TEST_F(ChaosTestTest, AnOldReadingDoesNotRepeatAFault) {
  Cluster(true);
  Test("Leader");
  Begin();
  ASSERT_TRUE(
      api_.Patch(
              kube::ChaosTests(), "ns", "t",
              {{"status",
                {{"startedAt", kube::FormatTime(world_.clock().Wall().time_since_epoch().count() /
                                                1'000'000)}}}},
              {})
          .ok());
  const Json before = Object();
  EXPECT_TRUE(Run().status.ok());
  reader_.Freeze(before);
  Pod("shop-m-1", "storage", 9);  // its successor, and leader again
  EXPECT_EQ(Run().status.code(), Code::kConflict);
  EXPECT_EQ(nodes_.calls.size(), 1u);
  EXPECT_TRUE(api_.Get(kube::Pods(), "ns", "shop-m-1").ok());
}

// The operator died between the record and the kill, or at any time before the second record.
TEST_F(ChaosTestTest, AFaultOfUnknownFateIsNotAPassedTest) {
  Cluster(true);
  Test("Leader");
  Begin();
  EXPECT_TRUE(Run().status.ok());
  Json faults = Status()["faults"];
  faults[0]["error"] = "it is not known to be made";
  ASSERT_TRUE(
      api_.Patch(kube::ChaosTests(), "ns", "t", {{"status", {{"faults", faults}}}}, {}).ok());
  EXPECT_TRUE(Run().status.ok());
  EXPECT_EQ(nodes_.calls.size(), 1u) << "not made again";
  EndJob();
  EXPECT_EQ(Text("phase"), "Error");
}

}  // namespace
}  // namespace borealis::reconcile
