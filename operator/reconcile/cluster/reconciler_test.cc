#include "operator/reconcile/cluster/reconciler.h"

#include "operator/reconcile/cluster/cluster_test_util.h"

namespace borealis::reconcile {
namespace {

TEST_F(ClusterTest, WithoutZonesNothingIsMadeAndTheStatusSaysWhy) {
  Settle();
  EXPECT_TRUE(api_.Names(kube::Pods()).empty());
  EXPECT_TRUE(api_.Names(kube::PersistentVolumeClaims()).empty());
  EXPECT_NE(Waiting().find("nodes in 3 zones"), std::string::npos);
  EXPECT_LE(last_.again, env::Duration(10'000'000));
  World();
  Settle();
  EXPECT_EQ(api_.Names(kube::Pods()).size(), 9u);
}

TEST_F(ClusterTest, MembersStandTwoInAZoneAndAllBecomesReady) {
  Healthy();
  EXPECT_EQ(Status()["storage"]["byZone"], Json({{"zone-a", 2}, {"zone-b", 2}, {"zone-c", 2}}));
  EXPECT_EQ(Status()["leader"], "shop-storage-zone-a-0");
  EXPECT_EQ(api_.Names(kube::PersistentVolumeClaims()).size(), 6u);
}

TEST_F(ClusterTest, NothingIsWrittenWhenNothingChanged) {
  Healthy();
  const uint64_t before = api_.writes();
  Settle(10);
  EXPECT_EQ(api_.writes(), before);
}

TEST_F(ClusterTest, ALostPodIsMadeAgainOverTheSameVolume) {
  Healthy();
  ASSERT_TRUE(api_.Delete(kube::Pods(), "ns", "shop-storage-zone-b-1", {}).ok());
  nodes_.beats.erase("shop-storage-zone-b-1");
  Settle();
  EXPECT_TRUE(HasPod("shop-storage-zone-b-1"));
  EXPECT_EQ(api_.Names(kube::PersistentVolumeClaims()).size(), 6u);
}

TEST_F(ClusterTest, AMemberIsNeverStartedOverAnEmptyDisk) {
  Healthy();
  const std::string pod = "shop-storage-zone-b-1", disk = "data-" + pod;
  ASSERT_TRUE(api_.Delete(kube::Pods(), "ns", pod, {}).ok());
  ASSERT_TRUE(api_.Delete(kube::PersistentVolumeClaims(), "ns", disk, {}).ok());
  Settle();
  EXPECT_FALSE(HasPod(pod));
  EXPECT_NE(Waiting().find(disk), std::string::npos) << Waiting();
  // Somebody else's volume of that name is no substitute.
  ASSERT_TRUE(api_.Create(kube::PersistentVolumeClaims(),
                          {{"metadata", {{"name", disk}, {"namespace", "ns"}}}})
                  .ok());
  Settle();
  EXPECT_FALSE(HasPod(pod));
}

TEST_F(ClusterTest, ALostIdentityIsNotReplacedByANewOne) {
  Healthy();
  ASSERT_TRUE(api_.Delete(kube::ConfigMaps(), "ns", "shop-identity", {}).ok());
  Settle();
  EXPECT_TRUE(api_.Names(kube::ConfigMaps()).empty());
  EXPECT_NE(Waiting().find("shop-identity"), std::string::npos);
}

TEST_F(ClusterTest, AnIdentityThatWasWrittenByHandIsFoundWithoutLabels) {
  Healthy();
  Json identity = *api_.Get(kube::ConfigMaps(), "ns", "shop-identity");
  ASSERT_TRUE(api_.Delete(kube::ConfigMaps(), "ns", "shop-identity", {}).ok());
  Settle();
  EXPECT_NE(Waiting(), "");
  identity["metadata"] = {{"name", "shop-identity"}, {"namespace", "ns"}};
  ASSERT_TRUE(api_.Create(kube::ConfigMaps(), identity).ok());
  Settle();
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

TEST_F(ClusterTest, ASilentWriterLeavesTheEndpointsAndComesBack) {
  Healthy();
  const auto label = [this] {
    return kube::Label(*api_.Get(kube::Pods(), "ns", "shop-w-1"), specs::kServingLabel);
  };
  ASSERT_EQ(label(), "true");
  nodes_.beats["shop-w-1"].silence = env::Duration(2'000'000);
  Settle(1);
  EXPECT_EQ(label(), "false");
  EXPECT_TRUE(HasPod("shop-w-1"));
  nodes_.beats["shop-w-1"].silence = env::Duration(0);
  Settle(1);
  EXPECT_EQ(label(), "true");
}

TEST_F(ClusterTest, WhenNobodyAnswersTheLabelsStay) {
  Healthy();
  for (auto& [name, beat] : nodes_.beats) beat.silence = env::Duration(90'000'000);
  Settle();
  EXPECT_EQ(kube::Label(*api_.Get(kube::Pods(), "ns", "shop-w-1"), specs::kServingLabel), "true");
  EXPECT_EQ(api_.Names(kube::Pods()).size(), 9u);
}

// Its address may have become another cluster's, whose leader must not be heard as this one's.
TEST_F(ClusterTest, HeartbeatsAskForTheNodeAndNotWhereAPodHasEnded) {
  Healthy();
  const std::string cluster_id = kube::TextAt(Status(), {"clusterId"});
  ASSERT_FALSE(cluster_id.empty());
  ASSERT_EQ(nodes_.targets.size(), 9u);
  const nodes::Target member = nodes_.targets["shop-storage-zone-b-1"];
  EXPECT_EQ(member.cluster_id, cluster_id);
  EXPECT_EQ(member.node, "5");
  EXPECT_EQ(nodes_.targets["shop-w-1"].cluster_id, cluster_id);
  EXPECT_EQ(nodes_.targets["shop-w-1"].node, "shop-w-1");
  for (const char* phase : {"Failed", "Succeeded"}) {
    ASSERT_TRUE(api_.Patch(kube::Pods(), "ns", "shop-storage-zone-b-1",
                           {{"status", {{"phase", phase}}}}, {})
                    .ok());
    Settle(1);
    EXPECT_EQ(nodes_.targets.count("shop-storage-zone-b-1"), 0u);
    Settle(1);
    Up("shop-storage-zone-b-1");
  }
}

TEST_F(ClusterTest, ACrashLoopIsMadeAgainUnlessItsDiskFails) {
  Healthy();
  const auto crash = [this](const std::string& pod, int code) {
    const Json container = {{"name", "storage"},
                            {"state", {{"waiting", {{"reason", "CrashLoopBackOff"}}}}},
                            {"lastState", {{"terminated", {{"exitCode", code}}}}}};
    ASSERT_TRUE(api_.Patch(kube::Pods(), "ns", pod,
                           {{"status", {{"containerStatuses", Json::array({container})}}}}, {})
                    .ok());
  };
  const std::string good = kube::Uid(*api_.Get(kube::Pods(), "ns", "shop-storage-zone-a-1"));
  const std::string bad = kube::Uid(*api_.Get(kube::Pods(), "ns", "shop-storage-zone-b-1"));
  crash("shop-storage-zone-a-1", 139);
  crash("shop-storage-zone-b-1", 74);
  Settle();
  EXPECT_NE(kube::Uid(*api_.Get(kube::Pods(), "ns", "shop-storage-zone-a-1")), good);
  EXPECT_EQ(kube::Uid(*api_.Get(kube::Pods(), "ns", "shop-storage-zone-b-1")), bad);
  EXPECT_NE(Waiting().find("exit code 74"), std::string::npos) << Waiting();
}

TEST_F(ClusterTest, ScalingDownDrainsTheHighestFirst) {
  Healthy();
  Scale(1);
  nodes_.sessions_left = 3;
  Settle(1);
  EXPECT_TRUE(nodes_.drained.empty());  // the endpoints first
  world_.RunFor(std::chrono::seconds(3));
  Settle(1);
  EXPECT_EQ(nodes_.drained.size(), 1u);
  EXPECT_TRUE(HasPod("shop-w-2"));
  nodes_.sessions_left = 0;
  Settle(1);
  EXPECT_FALSE(HasPod("shop-w-2"));
  EXPECT_TRUE(HasPod("shop-w-1"));
}

// Else it would be out of the Services until the clock has caught up.
TEST_F(ClusterTest, ADrainGoesOnWhenTheClockStepsBack) {
  Healthy();
  Scale(2);
  Settle(1);
  const int64_t now = world_.clock().Wall().time_since_epoch().count() / 1'000'000;
  ASSERT_TRUE(
      api_.Patch(kube::Pods(), "ns", "shop-w-2",
                 {{"metadata",
                   {{"annotations", {{specs::kDrainAnnotation, kube::FormatTime(now + 3600)}}}}}},
                 {})
          .ok());
  Settle(1);
  EXPECT_TRUE(HasPod("shop-w-2"));
  world_.RunFor(std::chrono::seconds(3));
  Settle(1);
  EXPECT_FALSE(HasPod("shop-w-2"));
}

// The old one may still run behind a cut: it must not take the name back.
TEST_F(ClusterTest, AWritersNextPodHasAHigherRank) {
  Healthy();
  const auto rank = [this] {
    const Json pod = *api_.Get(kube::Pods(), "ns", "shop-w-1");
    const std::string last = pod["spec"]["containers"][0]["command"].back();
    EXPECT_EQ(last.rfind("--rank=", 0), 0u) << last;
    return std::stoll("0" + last.substr(std::min<size_t>(last.size(), 7)));
  };
  ClusterReconciler other(
      Context{api_, reader_, nodes_, events_, world_.clock(), random_, {"s", "w", "c"}, {}});
  for (ClusterReconciler* next : {&reconciler_, &reconciler_, &other}) {
    const int64_t before = rank();
    ASSERT_TRUE(api_.Delete(kube::Pods(), "ns", "shop-w-1", {}).ok());
    // Another operator does not know the pod that is gone.
    if (next == &other) world_.RunFor(std::chrono::seconds(30));
    next->Reconcile("ns", "shop");
    ASSERT_TRUE(HasPod("shop-w-1"));
    EXPECT_GT(rank(), before);
  }
}

// Those that stay may all be away: being started anew, say.
TEST_F(ClusterTest, ScalingDownLeavesTheOnlyWriterThatServes) {
  Healthy();
  for (const char* writer : {"shop-w-0", "shop-w-1"}) {
    ASSERT_TRUE(api_.Delete(kube::Pods(), "ns", writer, {}).ok());
    nodes_.beats.erase(writer);
  }
  Scale(1);
  for (int i = 0; i < 4; ++i) {
    Settle(1);
    world_.RunFor(std::chrono::seconds(3));
  }
  EXPECT_TRUE(HasPod("shop-w-2"));
  EXPECT_TRUE(nodes_.drained.empty());
  Up("shop-w-0");
  for (int i = 0; i < 4; ++i) {
    Settle(1);
    world_.RunFor(std::chrono::seconds(3));
  }
  EXPECT_FALSE(HasPod("shop-w-2"));
}

TEST_F(ClusterTest, AWrongResourceIsRefusedInItsStatus) {
  World();
  ASSERT_TRUE(api_.Patch(kube::MultiMasterClusters(), "ns", "shop",
                         {{"spec", {{"tls", {{"mode", "Perhaps"}}}}}}, {})
                  .ok());
  Settle();
  EXPECT_NE(kube::TextAt(Status(), {"summary"}).find("tls.mode must be "), std::string::npos);
  EXPECT_TRUE(api_.Names(kube::Pods()).empty());
}

TEST_F(ClusterTest, AConflictIsTriedAgain) {
  World();
  api_.FailNextWrite(borealis::Status(Code::kConflict, "HTTP 409 Conflict"));
  EXPECT_FALSE(reconciler_.Reconcile("ns", "shop").status.ok());
  Settle();
  EXPECT_EQ(api_.Names(kube::Pods()).size(), 9u);
}

class ReplaceMemberTest : public ClusterTest {
 protected:
  ReplaceMemberTest() {
    Healthy();
    nodes_.group.settled = true;
    nodes_.group.highest_id = 6;
    for (uint64_t id = 1; id <= 6; ++id) nodes_.group.members[id].role = "voter";
  }
  // Its node is gone: nobody hears from it, and Kubernetes says so.
  void Lose(const std::string& pod, uint64_t id) {
    nodes_.beats[pod].silence = std::chrono::seconds(20);
    nodes_.group.members[id].silent = true;
    ASSERT_TRUE(
        api_.Patch(kube::Pods(), "ns", pod,
                   {{"status",
                     {{"conditions", Json::array({{{"type", "Ready"}, {"status", "False"}}})}}}},
                   {})
            .ok());
  }
  // One run of an operator that knows nothing but what it sees.
  void Step() {
    ClusterReconciler fresh(
        Context{api_, reader_, nodes_, events_, world_.clock(), random_, {"s", "w", "c"}, {}});
    last_ = fresh.Reconcile("ns", "shop");
    EXPECT_TRUE(last_.status.ok()) << last_.status.ToString();
  }
  void Steps(int count) {
    for (int i = 0; i < count; ++i) Step();
  }
  size_t Members() {
    return specs::ParseIdentity(*api_.Get(kube::ConfigMaps(), "ns", "shop-identity"))
        ->members.size();
  }
  static constexpr char kOld[] = "shop-storage-zone-b-0";  // member 2
  static constexpr char kNew[] = "shop-storage-zone-b-7";
};

TEST_F(ReplaceMemberTest, AMemberThatIsGoneForLongIsReplacedStepByStep) {
  Lose(kOld, 2);
  Steps(2);
  EXPECT_EQ(Waiting(), "the member shop-storage-zone-b-0, which is gone");
  world_.RunFor(std::chrono::seconds(590));
  Steps(2);
  EXPECT_EQ(Members(), 6u) << "not yet";
  world_.RunFor(std::chrono::seconds(11));
  Steps(2);
  EXPECT_EQ(Members(), 7u);
  ASSERT_TRUE(HasPod(kNew));
  EXPECT_EQ(Waiting(),
            "shop-storage-zone-b-7 to take the place of shop-storage-zone-b-0: its pod starts");
  const std::string command =
      (*api_.Get(kube::Pods(), "ns", kNew))["spec"]["containers"][0]["command"].dump();
  EXPECT_NE(command.find("--join"), std::string::npos);
  EXPECT_EQ(command.find("--peer"), std::string::npos);
  EXPECT_EQ(nodes_.changes, "");

  Up(kNew);
  Step();
  EXPECT_EQ(nodes_.changes, "+7 shop-storage-zone-b-7.shop-storage:7000;");
  nodes_.answer = Unavailable("member 7 has not caught up: 9 entries behind");
  Step();
  EXPECT_EQ(Waiting(),
            "shop-storage-zone-b-7 to take the place of shop-storage-zone-b-0: it copies the data");
  EXPECT_TRUE(HasPod(kOld)) << "nothing of the old one goes before it is out of the group";
  nodes_.answer = {};
  nodes_.changes.clear();
  Step();
  EXPECT_EQ(nodes_.changes, "^7-2;");

  const std::string old_uid = kube::Uid(*api_.Get(kube::Pods(), "ns", kOld));
  Steps(3);
  EXPECT_FALSE(HasPod(kOld));
  EXPECT_EQ(Members(), 6u);
  const Json disk = *api_.Get(kube::PersistentVolumeClaims(), "ns", std::string("data-") + kOld);
  EXPECT_EQ(disk["metadata"]["ownerReferences"][0]["uid"], old_uid)
      << "the garbage collector takes it with the pod";
  Steps(4);
  EXPECT_FALSE(HasPod(kOld)) << "it never comes back";
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
  EXPECT_EQ(Status()["storage"]["byZone"], Json({{"zone-a", 2}, {"zone-b", 2}, {"zone-c", 2}}));
  EXPECT_EQ(nodes_.changes, "^7-2;") << "and nobody else was touched";
}

TEST_F(ReplaceMemberTest, TheNewOneVotesOnlyWhenItHasAppliedWhatItCopied) {
  AskToReplace(2);
  Steps(2);
  Up(kNew);
  nodes_.beats[kNew].backlog = 100'000;
  Steps(6);
  EXPECT_EQ(nodes_.group.members.at(7).role, "learner");
  nodes_.beats[kNew].backlog = 100;
  Steps(2);
  EXPECT_EQ(nodes_.group.members.at(7).role, "voter");
}

TEST_F(ReplaceMemberTest, NoOtherPodIsMadeAgainForIt) {
  const auto before = api_.List(kube::Pods(), "ns", "")->items;
  Lose(kOld, 2);
  Steps(1);
  world_.RunFor(std::chrono::seconds(601));
  Steps(2);
  Up(kNew);
  Steps(8);
  ASSERT_EQ(Members(), 6u);
  for (const Json& pod : before) {
    const auto now = api_.Get(kube::Pods(), "ns", kube::Name(pod));
    EXPECT_EQ(now.ok(), kube::Name(pod) != kOld);
    EXPECT_TRUE(!now.ok() || kube::Uid(*now) == kube::Uid(pod)) << kube::Name(pod);
  }
}

// It is up, and stays until the new one has copied the data: the group is never one short.
TEST_F(ReplaceMemberTest, AMemberWithADamagedLogIsReplacedAtOnce) {
  nodes_.beats[kOld].scrub.log_damage = "/data/log/1.seg at offset 4096";
  Steps(2);
  EXPECT_EQ(Members(), 7u);
  ASSERT_TRUE(HasPod(kNew));
  Up(kNew);
  Steps(2);
  EXPECT_TRUE(HasPod(kOld));
  Steps(5);
  EXPECT_FALSE(HasPod(kOld));
  EXPECT_EQ(Members(), 6u);
  EXPECT_EQ(nodes_.changes, "+7 shop-storage-zone-b-7.shop-storage:7000;^7-2;");
}

// A voter that the identity lacks may be among those that change: the next id would hide it.
TEST_F(ReplaceMemberTest, ADamagedLogWaitsUntilTheGroupHasChangedItsMembers) {
  nodes_.beats[kOld].scrub.log_damage = "/data/log/1.seg at offset 4096";
  nodes_.group.settled = false;
  Steps(2);
  EXPECT_EQ(Members(), 6u);
  nodes_.group.settled = true;
  Steps(2);
  EXPECT_EQ(Members(), 7u);
}

TEST_F(ReplaceMemberTest, SilenceAloneReplacesNobody) {
  // The operator hears nothing of it, but its leader does.
  nodes_.beats[kOld].silence = std::chrono::seconds(20);
  Steps(1);
  world_.RunFor(std::chrono::seconds(601));
  Steps(3);
  EXPECT_EQ(Members(), 6u);
}

// It answers, and its leader hears it; but the copy of the data that it needs does not fit beside
// its old one, and its budget lets nobody else be evicted.
TEST_F(ReplaceMemberTest, AMemberWithoutRoomToCatchUpIsNamedAndReplaced) {
  const auto cramp = [this] {
    Lose(kOld, 2);
    nodes_.beats[kOld].silence = {};
    nodes_.beats[kOld].ready = false;
    nodes_.beats[kOld].room_wanted = uint64_t{13} << 29;
    nodes_.group.members[2].silent = false;
  };
  const std::string what =
      "room on the volume of the member shop-storage-zone-b-0 for a new copy of the data beside "
      "its old one";
  const auto replace_after = [this](int seconds) {
    ASSERT_TRUE(api_.Patch(kube::MultiMasterClusters(), "ns", "shop",
                           {{"spec", {{"storage", {{"replaceAfterSeconds", seconds}}}}}}, {})
                    .ok());
  };
  replace_after(0);
  cramp();
  Steps(2);
  world_.RunFor(std::chrono::seconds(3600));
  Steps(2);
  EXPECT_EQ(Waiting(), what) << "also where nobody is replaced unasked";
  EXPECT_NE(Status()["waitingFor"][0].value("resolve", "").find("7Gi must be free"),
            std::string::npos);
  EXPECT_EQ(Members(), 6u);
  Up(kOld);  // its volume has grown
  Steps(2);
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");

  replace_after(600);
  cramp();
  Steps(2);
  EXPECT_EQ(Waiting(), what);
  world_.RunFor(std::chrono::seconds(590));
  Steps(2);
  EXPECT_EQ(Members(), 6u) << "not yet";
  world_.RunFor(std::chrono::seconds(11));
  Steps(2);
  ASSERT_TRUE(HasPod(kNew));
  Up(kNew);
  Steps(8);
  EXPECT_EQ(nodes_.changes, "+7 shop-storage-zone-b-7.shop-storage:7000;^7-2;");
  EXPECT_FALSE(HasPod(kOld));
  EXPECT_EQ(Members(), 6u);
}

TEST_F(ReplaceMemberTest, ALeaderHandsOverBeforeItGoes) {
  AskToReplace(1);
  Steps(2);
  Up("shop-storage-zone-a-7");
  nodes_.beats["shop-storage-zone-a-0"].member_id = 1;
  Steps(3);
  EXPECT_EQ(nodes_.changes, "+7 shop-storage-zone-a-7.shop-storage:7000;");
  EXPECT_EQ(Waiting(),
            "shop-storage-zone-a-7 to take the place of shop-storage-zone-a-0: "
            "shop-storage-zone-a-0 hands over leadership");
  nodes_.beats["shop-storage-zone-a-0"].member_role = "follower";
  nodes_.beats["shop-storage-zone-b-0"].member_role = "leader";
  Steps(6);
  EXPECT_FALSE(HasPod("shop-storage-zone-a-0"));
  EXPECT_EQ(Members(), 6u);
}

TEST_F(ReplaceMemberTest, ANewMemberThatLosesItsDiskIsFollowedByAnother) {
  Lose(kOld, 2);
  Steps(1);
  world_.RunFor(std::chrono::seconds(601));
  Steps(2);
  Up(kNew);
  Step();
  ASSERT_EQ(nodes_.group.members[7].role, "learner");
  ASSERT_TRUE(
      api_.Delete(kube::PersistentVolumeClaims(), "ns", std::string("data-") + kNew, {}).ok());
  Steps(4);
  EXPECT_EQ(nodes_.group.members.count(7), 0u);
  EXPECT_TRUE(HasPod("shop-storage-zone-b-8"));
  EXPECT_FALSE(HasPod(kNew));
  EXPECT_EQ(Members(), 7u);
  EXPECT_EQ(nodes_.group.members[2].role, "voter") << "the majority is as it was";
}

// Its node is gone for good as well, and the volume on it is not gone for Kubernetes.
TEST_F(ReplaceMemberTest, ANewMemberThatIsGoneForLongIsFollowedByAnother) {
  AskToReplace(2);
  Steps(2);
  Up(kNew);
  nodes_.beats[kNew].ready = false;  // while it copies the data
  Step();
  ASSERT_EQ(nodes_.group.members[7].role, "learner");
  nodes_.answer = Unavailable("member 7 has not caught up");
  Steps(2);
  world_.RunFor(std::chrono::seconds(3600));
  Lose(kNew, 7);
  Steps(3);
  EXPECT_EQ(Waiting(),
            "shop-storage-zone-b-7 to take the place of shop-storage-zone-b-0: it does not answer");
  world_.RunFor(std::chrono::seconds(590));
  nodes_.answer = {};
  nodes_.group.members[7].lag = 1'000'000;
  Steps(2);
  EXPECT_EQ(nodes_.group.members.count(7), 1u) << "it was there for an hour, and may come back";
  world_.RunFor(std::chrono::seconds(11));
  Steps(4);
  EXPECT_EQ(nodes_.group.members.count(7), 0u);
  EXPECT_TRUE(HasPod("shop-storage-zone-b-8"));
  EXPECT_FALSE(HasPod(kNew));
  EXPECT_EQ(Members(), 7u);
}

// Installing a copy may keep it from answering for seconds; two such silences are not a long one.
TEST_F(ReplaceMemberTest, ANewMemberThatIsSilentNowAndThenStays) {
  ASSERT_TRUE(api_.Patch(kube::MultiMasterClusters(), "ns", "shop",
                         {{"spec", {{"storage", {{"replaceAfterSeconds", 5}}}}}}, {})
                  .ok());
  AskToReplace(2);
  Steps(2);
  Up(kNew);
  Step();
  nodes_.group.members[7].lag = 1'000'000;
  for (int i = 0; i < 3; ++i) {
    Lose(kNew, 7);
    nodes_.group.members[7].silent = i > 0;  // its leader has not noticed the first one
    Steps(2);
    world_.RunFor(std::chrono::seconds(10));
    Steps(2);
    ASSERT_EQ(nodes_.group.members.count(7), 1u) << "silence " << i;
    nodes_.beats[kNew].silence = {};
    nodes_.beats[kNew].ready = false;
    nodes_.group.members[7].silent = false;
    Steps(2);
    world_.RunFor(std::chrono::seconds(601));
  }
  EXPECT_EQ(nodes_.changes, "+7 shop-storage-zone-b-7.shop-storage:7000;");
}

// As with the admission plugin OwnerReferencesPermissionEnforcement.
TEST_F(ReplaceMemberTest, AVolumeThatKubernetesDoesNotLetGoStaysAndIsNamed) {
  api_.RefuseChange(kube::PersistentVolumeClaims(), "ownerReferences",
                    borealis::Status(Code::kUnauthenticated, "HTTP 403 Forbidden: an ownerRef"));
  AskToReplace(2);
  Steps(2);
  Up(kNew);
  Steps(8);
  EXPECT_FALSE(HasPod(kOld));
  EXPECT_EQ(Members(), 6u);
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
  const auto left = [this] {
    const Json status = Status();
    for (const Json& condition : status["conditions"]) {
      if (condition["type"] == "VolumesLeft") return condition["message"].get<std::string>();
    }
    return std::string();
  };
  EXPECT_EQ(left(),
            "of members that are no more, to be deleted by hand: data-shop-storage-zone-b-0");
  ASSERT_TRUE(
      api_.Delete(kube::PersistentVolumeClaims(), "ns", std::string("data-") + kOld, {}).ok());
  Steps(1);
  EXPECT_EQ(left(), "");
}

// As with a policy of the namespace, which answers what it likes.
TEST_F(ReplaceMemberTest, AVolumeThatCannotBeChangedAtAllHoldsUpNothing) {
  for (const char* part : {"ownerReferences", "labels"}) {
    api_.RefuseChange(kube::PersistentVolumeClaims(), part, InvalidArgument("HTTP 422: a policy"));
  }
  AskToReplace(2);
  Steps(2);
  Up(kNew);
  Steps(8);
  EXPECT_FALSE(HasPod(kOld));
  EXPECT_EQ(Members(), 6u);
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

TEST_F(ReplaceMemberTest, AVoterThatARestoredIdentityLacksIsInItAgain) {
  const Json backup = (*api_.Get(kube::ConfigMaps(), "ns", "shop-identity"))["data"];
  AskToReplace(2);
  Steps(2);
  Up(kNew);
  Steps(6);
  ASSERT_EQ(Members(), 6u);
  ASSERT_TRUE(  // by the garbage collector
      api_.Delete(kube::PersistentVolumeClaims(), "ns", std::string("data-") + kOld, {}).ok());
  const auto now = *specs::ParseIdentity(*api_.Get(kube::ConfigMaps(), "ns", "shop-identity"));
  nodes_.changes.clear();
  ASSERT_TRUE(api_.Patch(kube::ConfigMaps(), "ns", "shop-identity", {{"data", backup}}, {}).ok());
  Steps(6);
  const auto then = *specs::ParseIdentity(*api_.Get(kube::ConfigMaps(), "ns", "shop-identity"));
  EXPECT_EQ(specs::FindMember(then, 2), nullptr);
  const specs::Member *lost = specs::FindMember(now, 7), *found = specs::FindMember(then, 7);
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->pod, lost->pod);
  EXPECT_EQ(found->zone, lost->zone);
  EXPECT_EQ(found->disk_uid, lost->disk_uid);
  EXPECT_EQ(then.last_id, 7u);
  EXPECT_EQ(nodes_.changes, "");
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

TEST_F(ReplaceMemberTest, AVoterThatNobodyKnowsAndWhoseVolumeIsGoneIsReplaced) {
  nodes_.group.members[9] = {.role = "voter",
                             .zone = "zone-b",
                             .silent = true,
                             .address = "shop-storage-zone-b-9.shop-storage:7000"};
  nodes_.group.members.erase(2);
  nodes_.group.highest_id = 9;
  Steps(4);
  EXPECT_EQ(Members(), 6u);
  EXPECT_FALSE(HasPod(kOld));
  EXPECT_FALSE(HasPod("shop-storage-zone-b-9")) << "never over an empty disk";
  EXPECT_EQ(Waiting().rfind("the volume data-shop-storage-zone-b-9 of member 9: it is gone", 0), 0u)
      << Waiting();
  world_.RunFor(std::chrono::seconds(601));
  Steps(2);
  Up("shop-storage-zone-b-10");
  Steps(6);
  EXPECT_EQ(nodes_.changes, "+10 shop-storage-zone-b-10.shop-storage:7000;^10-9;");
  EXPECT_EQ(Members(), 6u);
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

// Somebody has added it by hand, say.
TEST_F(ReplaceMemberTest, AVoterAtAnAddressThatIsNoPodsIsNamed) {
  nodes_.group.members[9] = {.role = "voter", .address = "10.0.0.9:7000"};
  nodes_.group.highest_id = 9;
  Steps(4);
  EXPECT_EQ(Members(), 6u);
  EXPECT_EQ(nodes_.changes, "");
  EXPECT_EQ(Waiting(),
            "the pod of member 9, which votes and is not in the ConfigMap shop-identity");
}

// Labels are easily copied, or wrong in a volume that was restored by hand.
TEST_F(ReplaceMemberTest, AVolumeOfAnotherNameThanTheVotersIsNotItsOwn) {
  nodes_.group.members[9] = {.role = "voter", .address = "shop-storage-zone-b-9.shop-storage:7000"};
  nodes_.group.members.erase(2);
  nodes_.group.highest_id = 9;
  const Json labels = {{specs::kClusterLabel, "shop"},
                       {specs::kClusterIdLabel, Status()["clusterId"]},
                       {specs::kMemberLabel, "9"}};
  const auto make = [&](const std::string& name) {
    ASSERT_TRUE(
        api_.Create(kube::PersistentVolumeClaims(),
                    {{"metadata", {{"name", name}, {"namespace", "ns"}, {"labels", labels}}}})
            .ok());
  };
  for (const char* name : {"copy", "data-", "data-shop-storage-zone-a-9", "data-shop-storage"}) {
    make(name);
  }
  Steps(4);
  const auto disk_uid = [this] {
    const Json identity = *api_.Get(kube::ConfigMaps(), "ns", "shop-identity");
    return specs::FindMember(*specs::ParseIdentity(identity), 9)->disk_uid;
  };
  EXPECT_EQ(disk_uid(), specs::kDiskByLabels);
  EXPECT_FALSE(HasPod("shop-storage-zone-b-9"));
  make("data-shop-storage-zone-b-9");
  Step();
  EXPECT_EQ(disk_uid(), kube::Uid(*api_.Get(kube::PersistentVolumeClaims(), "ns",
                                            "data-shop-storage-zone-b-9")));
  EXPECT_TRUE(HasPod("shop-storage-zone-b-9"));
}

TEST_F(ReplaceMemberTest, ALearnerThatNobodyKnowsGoes) {
  nodes_.group.members[9].role = "learner";  // newer than this identity: it may be behind
  Steps(2);
  EXPECT_EQ(nodes_.changes, "");
  specs::Identity identity =
      *specs::ParseIdentity(*api_.Get(kube::ConfigMaps(), "ns", "shop-identity"));
  identity.last_id = 9;
  api::Cluster cluster;
  cluster.name = "shop";
  cluster.ns = "ns";
  ASSERT_TRUE(api_.Patch(kube::ConfigMaps(), "ns", "shop-identity",
                         {{"data", specs::IdentityConfigMap(cluster, identity)["data"]}}, {})
                  .ok());
  Steps(2);
  EXPECT_EQ(nodes_.changes, "-9;");
}

// Its zone has no node with room, say.
TEST_F(ReplaceMemberTest, ANewMemberThatDoesNotComeUpIsNotInTheWayOfOthers) {
  Lose(kOld, 2);
  Steps(1);
  world_.RunFor(std::chrono::seconds(601));
  Steps(2);
  ASSERT_TRUE(HasPod(kNew));
  Lose("shop-storage-zone-b-1", 5);  // in the same zone: the next would be stuck as well
  Steps(2);
  world_.RunFor(std::chrono::seconds(601));
  Steps(4);
  EXPECT_TRUE(HasPod(kNew));
  Up("shop-storage-zone-b-1");
  nodes_.group.members[5].silent = false;

  Lose("shop-storage-zone-c-0", 3);
  Steps(2);
  world_.RunFor(std::chrono::seconds(590));
  Steps(4);
  EXPECT_TRUE(HasPod(kNew));
  world_.RunFor(std::chrono::seconds(11));
  Steps(6);
  EXPECT_FALSE(HasPod(kNew));
  ASSERT_TRUE(HasPod("shop-storage-zone-c-8"));
  Up("shop-storage-zone-c-8");
  Steps(8);
  EXPECT_EQ(nodes_.changes, "+8 shop-storage-zone-c-8.shop-storage:7000;^8-3;");
  EXPECT_TRUE(HasPod("shop-storage-zone-b-9")) << "and then the first is tried again";
}

// Each leaves its volume where the operator may not give it away.
TEST_F(ReplaceMemberTest, TwoThatDoNotComeUpMakeWayForEachOtherMoreAndMoreSeldom) {
  api_.RefuseChange(kube::PersistentVolumeClaims(), "ownerReferences",
                    borealis::Status(Code::kUnauthenticated, "HTTP 403 Forbidden: an ownerRef"));
  Lose(kOld, 2);
  Lose("shop-storage-zone-c-0", 3);
  for (int i = 0; i < 8 * 12; ++i) {  // 8 hours
    Step();
    world_.RunFor(std::chrono::seconds(300));
  }
  const size_t volumes = api_.Names(kube::PersistentVolumeClaims()).size();
  EXPECT_GE(volumes, 6u + 3) << "both are tried";
  EXPECT_LE(volumes, 6u + 8);
}

TEST_F(ReplaceMemberTest, CalledOffWithItsOperationBeforeTheNewOneHasJoined) {
  AskToReplace(2);
  Steps(3);
  ASSERT_TRUE(HasPod(kNew));
  ASSERT_TRUE(api_.Delete(kube::ClusterOperations(), "ns", "replace", {}).ok());
  Steps(4);
  EXPECT_FALSE(HasPod(kNew));
  EXPECT_TRUE(HasPod(kOld));
  EXPECT_EQ(Members(), 6u);
  EXPECT_EQ(nodes_.changes, "");
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

TEST_F(ReplaceMemberTest, NotCalledOffOnceTheNewOneHasJoined) {
  AskToReplace(2);
  Steps(2);
  Up(kNew);
  Step();
  ASSERT_EQ(nodes_.group.members[7].role, "learner");
  ASSERT_TRUE(api_.Delete(kube::ClusterOperations(), "ns", "replace", {}).ok());
  Steps(6);
  EXPECT_FALSE(HasPod(kOld));
  EXPECT_EQ(Members(), 6u);
}

TEST_F(ReplaceMemberTest, AMemberThatComesBackInTimeStays) {
  Lose(kOld, 2);
  Steps(1);
  world_.RunFor(std::chrono::seconds(601));
  Steps(2);
  ASSERT_TRUE(HasPod(kNew));
  Up(kOld);
  nodes_.group.members[2].silent = false;
  Steps(4);
  EXPECT_FALSE(HasPod(kNew));
  EXPECT_TRUE(HasPod(kOld));
  EXPECT_EQ(Members(), 6u);
  EXPECT_EQ(nodes_.changes, "");
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

// A member whose disk went back to an earlier state answers, but has no part in any majority.
TEST_F(ReplaceMemberTest, AMemberThatTheGroupRefusesIsNotReadyAndIsReplaced) {
  nodes_.group.members[2].refused = true;
  Steps(2);
  EXPECT_EQ(Status()["storage"]["ready"], 5);
  EXPECT_EQ(Waiting(), "the member shop-storage-zone-b-0, which is gone");
  world_.RunFor(std::chrono::seconds(601));
  Steps(2);
  EXPECT_TRUE(HasPod(kNew));
}

TEST_F(ReplaceMemberTest, TheTimeThatTheClusterWasPausedDoesNotCount) {
  const auto pause = [this](bool paused) {
    ASSERT_TRUE(
        api_.Patch(kube::MultiMasterClusters(), "ns", "shop", {{"spec", {{"paused", paused}}}}, {})
            .ok());
  };
  Lose(kOld, 2);
  Settle(2);
  world_.RunFor(std::chrono::seconds(300));
  pause(true);
  for (int i = 0; i < 40; ++i) {
    Settle(1);
    world_.RunFor(std::chrono::seconds(30));
  }
  pause(false);
  Settle(2);
  EXPECT_EQ(Members(), 6u);
  world_.RunFor(std::chrono::seconds(290));
  Settle(2);
  EXPECT_EQ(Members(), 6u);
  world_.RunFor(std::chrono::seconds(50));
  Settle(2);
  EXPECT_EQ(Members(), 7u);
}

// Those that come back with the quorum need a moment to start.
TEST_F(ReplaceMemberTest, TheTimeWithoutAQuorumDoesNotCount) {
  Lose(kOld, 2);
  Lose("shop-storage-zone-c-0", 3);
  Lose("shop-storage-zone-b-1", 5);
  for (int i = 0; i < 40; ++i) {
    Settle(1);
    world_.RunFor(std::chrono::seconds(30));
  }
  Up("shop-storage-zone-b-1");
  nodes_.group.members[5].silent = false;
  Settle(2);
  EXPECT_EQ(Members(), 6u);
  world_.RunFor(std::chrono::seconds(601));
  Settle(2);
  EXPECT_EQ(Members(), 7u);
}

// As the handbook says to write it, from the volumes that are left.
TEST_F(ReplaceMemberTest, AVoterThatAnIdentityWrittenByHandLacksIsTakenBackAndReplaced) {
  specs::Identity identity =
      *specs::ParseIdentity(*api_.Get(kube::ConfigMaps(), "ns", "shop-identity"));
  for (const specs::Member& m : identity.members) {
    nodes_.group.members[m.id].zone = m.zone;
    nodes_.group.members[m.id].address = m.pod + ".shop-storage:7000";
  }
  std::erase_if(identity.members, [](const specs::Member& m) { return m.id == 2; });
  api::Cluster cluster;
  cluster.name = "shop";
  cluster.ns = "ns";
  ASSERT_TRUE(api_.Patch(kube::ConfigMaps(), "ns", "shop-identity",
                         {{"data", specs::IdentityConfigMap(cluster, identity)["data"]}}, {})
                  .ok());
  ASSERT_TRUE(
      api_.Delete(kube::PersistentVolumeClaims(), "ns", std::string("data-") + kOld, {}).ok());
  ASSERT_TRUE(api_.Delete(kube::Pods(), "ns", kOld, {}).ok());
  nodes_.beats.erase(kOld);
  nodes_.group.members[2].silent = true;
  Steps(2);
  EXPECT_EQ(Members(), 6u);
  EXPECT_FALSE(HasPod(kOld));
  world_.RunFor(std::chrono::seconds(601));
  Steps(2);
  Up(kNew);
  Steps(6);
  EXPECT_EQ(nodes_.changes, "+7 shop-storage-zone-b-7.shop-storage:7000;^7-2;");
  EXPECT_EQ(Members(), 6u);
}

// It led, was frozen, and has not heard yet that the group went on without it.
TEST_F(ReplaceMemberTest, AFormerLeaderIsNotBelievedThatItIsBack) {
  Lose(kOld, 2);
  Steps(1);
  world_.RunFor(std::chrono::seconds(601));
  Steps(2);
  Up(kNew);
  const nodes::Group before = nodes_.group;
  Steps(2);
  ASSERT_EQ(nodes_.changes, "+7 shop-storage-zone-b-7.shop-storage:7000;^7-2;");
  ASSERT_EQ(Members(), 7u) << "that is not written down yet";
  for (auto& [name, beat] : nodes_.beats) {
    beat.term = 6;
    beat.leader_id = 1;
  }
  nodes_.beats["shop-storage-zone-a-0"].silence = std::chrono::seconds(2);
  Up(kOld);
  nodes_.beats[kOld].member_role = "leader";
  nodes_.beats[kOld].term = 5;
  nodes_.beats[kOld].leader_id = 2;
  nodes_.beats[kOld].group = before;
  Steps(3);
  EXPECT_TRUE(HasPod(kNew));
  nodes_.beats["shop-storage-zone-a-0"].silence = {};
  Steps(3);
  EXPECT_TRUE(HasPod(kNew));
  EXPECT_FALSE(HasPod(kOld));
  EXPECT_EQ(Members(), 6u);
}

}  // namespace
}  // namespace borealis::reconcile
