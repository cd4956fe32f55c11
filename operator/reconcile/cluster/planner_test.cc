#include "operator/reconcile/cluster/planner.h"

#include <gtest/gtest.h>

#include "operator/reconcile/cluster/quota.h"
#include "operator/reconcile/cluster/window.h"

namespace borealis::reconcile {
namespace {

class PlannerTest : public ::testing::Test {
 protected:
  using Change = PodState::Change;

  // Members a0 to c1, of which a0 leads, and two writers; all healthy.
  PlannerTest() {
    for (const std::string name : {"a0", "b0", "c0", "a1", "b1", "c1", "w0", "w1"}) {
      state_.pods.push_back(
          {.name = name,
           .role = name[0] == 'w' ? PodState::Role::kWriter : PodState::Role::kMember,
           .zone = name.substr(0, 1),
           .exists = true,
           .healthy = true,
           .kubelet_ready = true,
           .leads = name == "a0"});
    }
  }
  PodState& Pod(const std::string& name) {
    return *std::find_if(state_.pods.begin(), state_.pods.end(),
                         [&name](const PodState& pod) { return pod.name == name; });
  }
  void OutdateAll() {
    for (PodState& pod : state_.pods) pod.change = Change::kInWindow;
  }
  std::string Planned() {
    constexpr const char* kActions[] = {"delete ", "force ", "drain ", "surge "};
    std::string text;
    for (const Disruption& one : PlanDisruptions(state_).disruptions) {
      text += (text.empty() ? "" : ", ") + (kActions[static_cast<int>(one.action)] + one.pod);
    }
    return text;
  }

  ClusterState state_;
};

TEST_F(PlannerTest, RollsZoneByZoneWithTheLeaderLastAndThenTheWriters) {
  OutdateAll();
  for (const std::string next : {"delete b0", "delete b1", "delete c0", "delete c1", "delete a1",
                                 "delete a0", "drain w0", "drain w1"}) {
    ASSERT_EQ(Planned(), next);
    PodState& pod = Pod(next.substr(next.size() - 2));
    pod.change = Change::kNone;
    pod.healthy = false;
    EXPECT_EQ(Planned(), "") << "while it is away";
    pod.healthy = pod.settling = true;
    EXPECT_EQ(Planned(), "") << "while it has only just come back";
    pod.settling = false;
  }
  EXPECT_FALSE(PlanDisruptions(state_).busy);
}

TEST_F(PlannerTest, NothingTakesThePodOfAVolumeThatIsBeingDeleted) {
  PodState& pod = Pod("b0");
  pod.volume_deleting = true;
  pod.change = Change::kNow;
  EXPECT_EQ(Planned(), "");
  pod.repair = "it crashes";
  EXPECT_EQ(Planned(), "");
  for (PodState& each : state_.pods) each.must_stop = true;
  EXPECT_EQ(Planned(), "");
  EXPECT_EQ(PlanDisruptions(state_).hold, Plan::Hold::kVolumeDeleting);
}

TEST_F(PlannerTest, AClosedWindowHoldsOnlyHealthyPodsWithoutAnUrgentChange) {
  OutdateAll();
  state_.window_open = false;
  EXPECT_EQ(Planned(), "");
  EXPECT_EQ(PlanDisruptions(state_).hold, Plan::Hold::kWindow);
  EXPECT_FALSE(PlanDisruptions(state_).busy);
  Pod("w1").change = Change::kNow;
  EXPECT_EQ(Planned(), "drain w1");
  Pod("c0").healthy = Pod("c0").kubelet_ready = false;
  EXPECT_EQ(Planned(), "delete c0");
}

TEST_F(PlannerTest, StopsAllWritersBeforeAnyMember) {
  for (PodState& pod : state_.pods) pod.must_stop = true;
  EXPECT_EQ(Planned(), "drain w0, drain w1");
  Pod("w0").exists = false;
  Pod("w1").deleting = true;
  EXPECT_EQ(Planned(), "");
  Pod("w1").exists = false;
  EXPECT_EQ(Planned(), "delete a0, delete b0, delete c0, delete a1, delete b1, delete c1");
}

TEST_F(PlannerTest, TheOnlyWriterGoesOnceASecondServes) {
  PodState spare = state_.pods.back();
  state_.pods.pop_back();
  Pod("w0").change = Change::kInWindow;
  EXPECT_EQ(Planned(), "surge w0");
  spare.surplus = true;
  spare.healthy = false;
  state_.pods.push_back(spare);
  EXPECT_EQ(Planned(), "");
  Pod("w1").healthy = true;
  EXPECT_EQ(Planned(), "drain w0");
  Pod("w0").change = Change::kNone;
  Pod("w0").healthy = false;
  EXPECT_EQ(Planned(), "");
  Pod("w0").healthy = true;
  EXPECT_EQ(Planned(), "drain w1");
}

TEST_F(PlannerTest, AStuckRolloutHoldsUpNeitherScalingNorARequestedDrain) {
  OutdateAll();
  Pod("b0").change = Change::kNone;
  Pod("b0").healthy = false;
  Pod("w1").change = Change::kRequested;
  EXPECT_EQ(Planned(), "drain w1");
  Pod("w1").surplus = true;
  EXPECT_EQ(Planned(), "drain w1");
}

TEST(WindowTest, OpensOnItsDaysAndMayCrossMidnight) {
  api::Cluster cluster;
  const auto next = [&cluster](const char* now) {
    return kube::FormatTime(NextWindow(cluster, kube::ParseTime(now)));
  };
  EXPECT_EQ(next("2026-01-01T12:00:00Z"), "2026-01-01T12:00:00Z");
  cluster.spec = api::Json::parse(
      R"({"maintenanceWindows": [{"days": ["Sun"], "start": "23:30", "durationMinutes": 60}]})");
  EXPECT_EQ(next("2026-01-01T12:00:00Z"), "2026-01-04T23:30:00Z");
  EXPECT_EQ(next("2026-01-05T00:29:59Z"), "2026-01-05T00:29:59Z");
  EXPECT_EQ(next("2026-01-05T00:30:00Z"), "2026-01-11T23:30:00Z");
  cluster.spec["maintenanceWindows"].push_back({{"start", "08:05"}, {"durationMinutes", 5}});
  EXPECT_EQ(next("2026-01-05T00:30:00Z"), "2026-01-05T08:05:00Z");
}

TEST(QuotaTest, APodFitsIfItTakesTheRoomOfTheOneItReplaces) {
  const auto old = kube::Json::parse(
      R"({"spec": {"containers": [{"resources": {"requests": {"cpu": "500m"}}}]}})");
  const auto refusal = [](const std::string& cpu) {
    return "pods \"x\" is forbidden: exceeded quota: q, requested: pods=1,requests.cpu=" + cpu +
           ", used: pods=9,requests.cpu=3900m, limited: pods=9,requests.cpu=4";
  };
  EXPECT_TRUE(FitsQuotaWithout(refusal("600m"), old));
  EXPECT_FALSE(FitsQuotaWithout(refusal("601m"), old));
  EXPECT_FALSE(FitsQuotaWithout(refusal("600m"), nullptr));
  EXPECT_FALSE(FitsQuotaWithout("violates PodSecurity", old));
}

}  // namespace
}  // namespace borealis::reconcile
