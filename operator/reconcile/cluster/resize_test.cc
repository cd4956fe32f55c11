// spec.storage.members changes while the cluster runs.
#include "operator/reconcile/cluster/cluster_test_util.h"

namespace borealis::reconcile {
namespace {

class ResizeTest : public ClusterTest {
 protected:
  explicit ResizeTest(int members = 3) : ClusterTest(members) {
    Healthy();
    nodes_.group.settled = true;
    nodes_.group.highest_id = static_cast<uint64_t>(members);
    for (const specs::Member& member : Identity().members) {
      nodes_.group.members[member.id].role = "voter";
      nodes_.beats[member.pod].member_id = member.id;
    }
  }
  specs::Identity Identity() {
    return *specs::ParseIdentity(*api_.Get(kube::ConfigMaps(), "ns", "shop-identity"));
  }
  void Resize(int members) {
    ASSERT_TRUE(api_.Patch(kube::MultiMasterClusters(), "ns", "shop",
                           {{"spec", {{"storage", {{"members", members}}}}}}, {})
                    .ok());
  }
  // Runs of operators that know nothing but what they see. Between them the new pods come up.
  void Steps(int count, bool pods_come_up = true) {
    for (int i = 0; i < count; ++i) {
      ClusterReconciler fresh(
          Context{api_, reader_, nodes_, events_, world_.clock(), random_, {"s", "w", "c"}, {}});
      last_ = fresh.Reconcile("ns", "shop");
      EXPECT_TRUE(last_.status.ok()) << last_.status.ToString();
      if (!pods_come_up) continue;
      for (const specs::Member& member : Identity().members) {
        if (!HasPod(member.pod) || nodes_.beats.count(member.pod) > 0) continue;
        Up(member.pod);
        nodes_.beats[member.pod].member_id = member.id;
      }
    }
  }
  void Lead(const std::string& pod) {
    for (auto& [name, beat] : nodes_.beats) {
      beat.member_role = name == pod ? "leader" : "follower";
    }
  }
  Json ByZone() { return Status()["storage"]["byZone"]; }
  size_t Voters() {
    size_t voters = 0;
    for (const auto& [id, member] : nodes_.group.members) voters += member.role == "voter";
    return voters;
  }
};

TEST_F(ResizeTest, ThreeBecomeSixByOneChangeOfTheVoters) {
  const auto before = api_.List(kube::Pods(), "ns", "")->items;
  Resize(6);
  Steps(2, false);
  EXPECT_EQ(Identity().members.size(), 6u);
  EXPECT_TRUE(HasPod("shop-storage-zone-a-4"));
  EXPECT_EQ(Waiting(), "storage to have 6 members instead of 3: shop-storage-zone-a-4 starts");
  EXPECT_EQ(nodes_.changes, "");
  Steps(4);
  EXPECT_EQ(nodes_.changes,
            "+4 shop-storage-zone-a-4.shop-storage:7000;+5 shop-storage-zone-b-5.shop-storage:7000;"
            "+6 shop-storage-zone-c-6.shop-storage:7000;");
  EXPECT_EQ(Voters(), 3u);
  nodes_.changes.clear();
  nodes_.answer = Unavailable("member 4 has not caught up");
  Steps(3);
  EXPECT_EQ(Waiting(), "storage to have 6 members instead of 3: the new members copy the data");
  EXPECT_NE(kube::TextAt(Status(), {"summary"}), "ready");
  nodes_.answer = {};
  nodes_.changes.clear();
  Steps(5);
  EXPECT_EQ(nodes_.changes, "^4^5^6;");
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
  EXPECT_EQ(ByZone(), Json({{"zone-a", 2}, {"zone-b", 2}, {"zone-c", 2}}));
  for (const Json& pod : before) {
    const auto now = api_.Get(kube::Pods(), "ns", kube::Name(pod));
    ASSERT_TRUE(now.ok()) << kube::Name(pod);
    EXPECT_EQ(kube::Uid(*now), kube::Uid(pod)) << "no pod is made again for it";
  }
}

TEST_F(ResizeTest, NewMembersVoteOnlyWhenTheyHaveAppliedWhatTheyCopied) {
  Resize(6);
  Steps(2);
  nodes_.beats.at("shop-storage-zone-b-5").backlog = 100'000;
  Steps(8);
  EXPECT_EQ(nodes_.group.members.size(), 6u);
  EXPECT_EQ(Voters(), 3u);
  nodes_.beats.at("shop-storage-zone-b-5").backlog = 100;
  Steps(2);
  EXPECT_EQ(Voters(), 6u);
}

TEST_F(ResizeTest, ChangedBackBeforeTheyVoteTheNewOnesGo) {
  Resize(6);
  Steps(4);
  ASSERT_EQ(nodes_.group.members.size(), 5u) << "two have joined as learners, one has not yet";
  Resize(3);
  Steps(10);
  EXPECT_EQ(nodes_.group.members.size(), 3u);
  EXPECT_EQ(Voters(), 3u);
  EXPECT_EQ(Identity().members.size(), 3u);
  EXPECT_FALSE(HasPod("shop-storage-zone-a-4"));
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

TEST_F(ResizeTest, ANewMemberThatLosesItsDiskIsFollowedByAnother) {
  Resize(6);
  Steps(4);
  ASSERT_EQ(nodes_.group.members[4].role, "learner");
  ASSERT_TRUE(
      api_.Delete(kube::PersistentVolumeClaims(), "ns", "data-shop-storage-zone-a-4", {}).ok());
  Steps(14);
  EXPECT_EQ(nodes_.group.members.count(4), 0u);
  EXPECT_TRUE(HasPod("shop-storage-zone-a-7"));
  EXPECT_EQ(Voters(), 6u);
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

TEST_F(ResizeTest, AMemberThatIsLostMeanwhileIsReplacedFirst) {
  Resize(6);
  Steps(3);
  AskToReplace(2);
  Steps(20);
  EXPECT_EQ(nodes_.group.members.count(2), 0u);
  EXPECT_EQ(Voters(), 6u);
  EXPECT_EQ(ByZone(), Json({{"zone-a", 2}, {"zone-b", 2}, {"zone-c", 2}}));
}

// Before it votes nobody can take its place.
TEST_F(ResizeTest, AJoiningMemberWithADamagedLogIsReplacedOnceItVotes) {
  Resize(6);
  Steps(5);
  ASSERT_EQ(nodes_.group.members.size(), 6u);
  nodes_.answer = Unavailable("member 6 has not caught up");
  nodes_.beats["shop-storage-zone-b-5"].scrub.log_damage = "/data/log/1.seg at offset 4096";
  Steps(3);
  EXPECT_EQ(Identity().members.size(), 6u);
  nodes_.answer = {};
  Steps(12);
  EXPECT_EQ(Voters(), 6u);
  EXPECT_EQ(nodes_.group.members.count(5), 0u);
  EXPECT_EQ(ByZone(), Json({{"zone-a", 2}, {"zone-b", 2}, {"zone-c", 2}}));
}

// All pods are gone, and an identity comes back from before three became six. Those that it knows
// are no majority.
TEST_F(ResizeTest, VotersThatARestoredIdentityLacksComeBackWithoutALeader) {
  const Json backup = (*api_.Get(kube::ConfigMaps(), "ns", "shop-identity"))["data"];
  const nodes::Group before = nodes_.group;
  Resize(6);
  Steps(10);
  ASSERT_EQ(Voters(), 6u);
  const specs::Identity lost = Identity();
  for (const std::string& pod : api_.Names(kube::Pods())) {
    ASSERT_TRUE(api_.Delete(kube::Pods(), "ns", pod, {}).ok());
  }
  nodes_.beats.clear();
  ASSERT_TRUE(api_.Patch(kube::ConfigMaps(), "ns", "shop-identity", {{"data", backup}}, {}).ok());
  const auto answer_without_a_leader = [&] {
    for (const specs::Member& member : Identity().members) {
      if (!HasPod(member.pod)) continue;
      nodes::Beat& beat = nodes_.beats[member.pod];
      beat.answered = true;
      beat.member_role = "follower";
      beat.member_id = member.id;
      if (member.id == 1) beat.group = before;  // it was away when the others came
    }
  };
  for (int i = 0; i < 5; ++i) {
    Steps(1, false);
    answer_without_a_leader();
  }
  for (const specs::Member& member : lost.members) {
    ASSERT_TRUE(HasPod(member.pod)) << member.pod;
    EXPECT_EQ(specs::FindMember(Identity(), member.id)->disk_uid, member.disk_uid);
  }
  nodes_.beats.clear();
  nodes_.changes.clear();
  AllUp();
  Steps(4);
  EXPECT_EQ(nodes_.changes, "");
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

// What a member says without a leader may be old. Then one too many comes back, and goes again.
TEST_F(ResizeTest, OneThatHasLeftAndComesBackWithoutALeaderGoesAgain) {
  nodes::Group old = nodes_.group;
  old.members[4] = {
      .role = "voter", .zone = "zone-a", .address = "shop-storage-zone-a-4.shop-storage:7000"};
  old.highest_id = 4;
  for (auto& [name, beat] : nodes_.beats) {
    beat.member_role = "follower";
    beat.group = old;
  }
  Steps(2);
  ASSERT_NE(specs::FindMember(Identity(), 4), nullptr);
  nodes_.group.highest_id = 5;
  for (auto& [name, beat] : nodes_.beats) beat.group = {};
  Lead("shop-storage-zone-a-0");
  Steps(4);
  EXPECT_EQ(Identity().members.size(), 3u);
  EXPECT_EQ(nodes_.changes, "");
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

class ResizeOfOneTest : public ResizeTest {
 protected:
  ResizeOfOneTest() : ResizeTest(1) {}
};

TEST_F(ResizeOfOneTest, OneBecomesThreeInThreeZones) {
  Resize(3);
  Steps(12);
  EXPECT_EQ(Voters(), 3u);
  EXPECT_EQ(ByZone(), Json({{"zone-a", 1}, {"zone-b", 1}, {"zone-c", 1}}));
  // The writers, all in the one zone until now, spread over them, one after the other.
  nodes_.sessions_left = 0;
  for (int i = 0; i < 30; ++i) {
    world_.RunFor(std::chrono::seconds(3));
    Steps(1);
    for (const std::string& pod : api_.Names(kube::Pods())) {
      if (nodes_.beats.count(pod) == 0 || !PodReady(*api_.Get(kube::Pods(), "ns", pod))) {
        const uint64_t id = nodes_.beats[pod].member_id;
        const std::string role = nodes_.beats[pod].member_role;
        Up(pod);
        nodes_.beats[pod].member_id = id;
        if (!role.empty()) nodes_.beats[pod].member_role = role;
      }
    }
  }
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
  EXPECT_NE((*api_.Get(kube::Pods(), "ns", "shop-w-1")).dump().find("--zone=zone-b"),
            std::string::npos);
}

// Members cannot move between zones.
TEST_F(ResizeOfOneTest, OtherZonesThanThatOfTheFirstAreNotEnough) {
  ASSERT_TRUE(
      api_.Create(kube::Nodes(),
                  {{"metadata", {{"name", "d"}, {"labels", {{specs::kZoneNodeLabel, "zone-d"}}}}}})
          .ok());
  ASSERT_TRUE(
      api_.Patch(kube::MultiMasterClusters(), "ns", "shop",
                 {{"spec",
                   {{"storage", {{"members", 3}, {"zones", {"zone-b", "zone-c", "zone-d"}}}}}}},
                 {})
          .ok());
  Steps(6);
  EXPECT_EQ(Identity().last_id, 1u);
  EXPECT_EQ(api_.Names(kube::PersistentVolumeClaims()).size(), 1u);
  EXPECT_EQ(Waiting(), "spec.storage.zones to name zone-a, where a member is");
  // The zones cannot be changed any more. What the status advises works, and keeps the data.
  EXPECT_EQ(Status()["waitingFor"][0]["resolve"],
            "with deletionPolicy Retain, which keeps the data, delete the resource and make it "
            "again with that zone");
  const Json disk = *api_.Get(kube::PersistentVolumeClaims(), "ns", "data-shop-storage-zone-a-0");
  ASSERT_TRUE(kube::At(disk, {"metadata", "ownerReferences"}).empty());
  ASSERT_TRUE(api_.Delete(kube::MultiMasterClusters(), "ns", "shop", {}).ok());
  for (const std::string& pod : api_.Names(kube::Pods())) {
    ASSERT_TRUE(api_.Delete(kube::Pods(), "ns", pod, {}).ok());
  }
  nodes_.beats.clear();
  Cluster(
      {{"storage", {{"members", 3}, {"size", "1Gi"}, {"zones", {"zone-a", "zone-b", "zone-c"}}}}});
  Steps(12);
  EXPECT_EQ(Voters(), 3u);
  EXPECT_EQ(ByZone(), Json({{"zone-a", 1}, {"zone-b", 1}, {"zone-c", 1}}));
  EXPECT_EQ(specs::FindMember(Identity(), 1)->disk_uid, kube::Uid(disk));
}

class ShrinkTest : public ResizeTest {
 protected:
  ShrinkTest() : ResizeTest(6) {}
};

TEST_F(ShrinkTest, SixBecomeThreeOneInAZone) {
  Resize(3);
  Steps(2);
  EXPECT_EQ(nodes_.changes, "-4-5-6;");
  Steps(8);
  EXPECT_EQ(Identity().members.size(), 3u);
  EXPECT_EQ(ByZone(), Json({{"zone-a", 1}, {"zone-b", 1}, {"zone-c", 1}}));
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
  EXPECT_EQ(api_.Names(kube::Pods()).size(), 6u);
}

TEST_F(ShrinkTest, TheLeaderStaysAndSoDoesWhoIsReady) {
  Lead("shop-storage-zone-b-1");                                            // member 5
  nodes_.beats["shop-storage-zone-c-0"].silence = std::chrono::seconds(9);  // member 3
  nodes_.group.members[3].silent = true;
  Resize(3);
  Steps(2);
  EXPECT_EQ(nodes_.changes, "-2-3-4;");
}

TEST_F(ShrinkTest, NobodyGoesWhileAZoneHasNoneThatIsReady) {
  for (const uint64_t id : {3, 6}) {
    nodes_.beats["shop-storage-zone-c-" + std::to_string(id / 6)].silence = std::chrono::seconds(9);
    nodes_.group.members[id].silent = true;
  }
  Resize(3);
  Steps(4);
  EXPECT_EQ(nodes_.changes, "");
  EXPECT_EQ(Waiting(),
            "storage to have 3 members instead of 6: all that are to stay have to be ready");
  nodes_.beats["shop-storage-zone-c-1"].silence = {};
  nodes_.group.members[6].silent = false;
  Steps(2);
  EXPECT_EQ(nodes_.changes, "-3-4-5;");
}

TEST_F(ShrinkTest, ALeaderThatIsToGoHandsOverFirst) {
  Resize(3);
  Steps(1);  // it is written down: 4, 5 and 6 go
  ASSERT_TRUE(specs::IsResizing(Identity()));
  Lead("shop-storage-zone-a-1");  // member 4
  Steps(2);
  EXPECT_EQ(nodes_.changes, "");
  EXPECT_EQ(Waiting(), "storage to have 3 members instead of 6: the leader hands over first");
  Lead("shop-storage-zone-a-0");
  Steps(1);
  EXPECT_EQ(nodes_.changes, "-4-5-6;");
}

// The group has gone on without them already when the spec is changed back: others come.
TEST_F(ShrinkTest, ChangedBackAfterTheyWentNewOnesCome) {
  Resize(3);
  Steps(2);
  ASSERT_EQ(nodes_.group.members.size(), 3u);
  Resize(6);
  Steps(20);
  EXPECT_EQ(Voters(), 6u);
  EXPECT_TRUE(HasPod("shop-storage-zone-a-7"));
  EXPECT_FALSE(HasPod("shop-storage-zone-a-1"));
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

// As when a ClusterOperation has not seen yet that the group let the member go.
TEST_F(ShrinkTest, NobodyTakesThePlaceOfOneThatHasGone) {
  Resize(3);
  Steps(2);
  ASSERT_EQ(nodes_.group.members.size(), 3u);
  AskToReplace(5);
  Steps(12);
  EXPECT_EQ(Voters(), 3u);
  EXPECT_EQ(nodes_.group.members.size(), 3u);
  EXPECT_EQ(Identity().members.size(), 3u);
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

TEST_F(ShrinkTest, NeverToOne) {
  Resize(1);
  Steps(3);
  EXPECT_EQ(nodes_.changes, "");
  EXPECT_EQ(Waiting(),
            "storage to have 1 members instead of 6: one disk alone would hold the data");
}

}  // namespace
}  // namespace borealis::reconcile
