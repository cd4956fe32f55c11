#include "operator/reconcile/cluster/cluster_test_util.h"

namespace borealis::reconcile {
namespace {

class LogOnlyTest : public ClusterTest {
 protected:
  void Start() {
    Healthy();
    nodes_.group.settled = true;
    nodes_.group.highest_id = 6;
    for (uint64_t id = 1; id <= 6; ++id) nodes_.group.members[id].role = "voter";
  }
  void StartLogOnly() {
    Spec({{"storage", {{"size", "8Gi"}, {"logOnly", true}, {"logOnlySize", "1Gi"}}}});
    Start();
  }
  // Returns the ends of the names of the pods that have the flag.
  std::string Flagged() {
    std::string names;
    for (const std::string& name : api_.Names(kube::Pods())) {
      if (api_.Get(kube::Pods(), "ns", name)->dump().find("--log-only") == std::string::npos)
        continue;
      names += name.substr(name.size() - 3) + " ";
    }
    return names;
  }
  std::string SizeOf(const std::string& member) {
    return kube::TextAt(
        *api_.Get(kube::PersistentVolumeClaims(), "ns", "data-shop-storage-zone-" + member),
        {"spec", "resources", "requests", "storage"});
  }
};

TEST_F(LogOnlyTest, NoMemberIsLogOnlyUnlessAskedFor) {
  Start();
  EXPECT_EQ(Flagged(), "");
}

TEST_F(LogOnlyTest, OneMemberOfEachZoneGetsTheFlagAndTheSmallVolume) {
  StartLogOnly();
  EXPECT_EQ(Flagged(), "a-1 b-1 c-1 ");
  EXPECT_EQ(SizeOf("a-0") + SizeOf("a-1"), "8Gi1Gi");
  EXPECT_EQ(Status()["storage"]["size"], "8Gi");
}

TEST_F(LogOnlyTest, TheSuccessorOfAFullMemberIsFull) {
  StartLogOnly();
  AskToReplace(2);
  Settle();
  AllUp();
  Settle(12);
  EXPECT_FALSE(HasPod("shop-storage-zone-b-0"));
  EXPECT_EQ(Flagged(), "a-1 b-1 c-1 ");
  EXPECT_EQ(SizeOf("b-7"), "8Gi");
}

TEST_F(LogOnlyTest, TheSuccessorOfALogOnlyMemberIsLogOnly) {
  StartLogOnly();
  AskToReplace(5);
  Settle();
  EXPECT_EQ(Flagged(), "a-1 b-1 b-7 c-1 ");
  EXPECT_EQ(SizeOf("b-7"), "1Gi");
}

TEST_F(LogOnlyTest, ShrinkingKeepsTheFullMembersEvenIfOneIsDown) {
  StartLogOnly();
  nodes_.beats["shop-storage-zone-b-0"].ready = false;
  Spec({{"storage", {{"members", 3}}}});
  Settle();
  EXPECT_EQ(nodes_.changes, "");
  AllUp();
  Settle();
  EXPECT_EQ(nodes_.changes, "-4-5-6;");
}

TEST_F(LogOnlyTest, MembersBecomeFullOneAtATimeOnLargerVolumes) {
  StartLogOnly();
  Spec({{"storage", {{"logOnly", false}}}});
  Settle();
  EXPECT_EQ(Flagged(), "a-1 c-1 ");
  EXPECT_EQ(SizeOf("b-1"), "8Gi");
  AllUp();
  nodes_.beats["shop-storage-zone-b-1"].log_only = true;
  Settle();
  EXPECT_EQ(Flagged(), "a-1 c-1 ");
  EXPECT_EQ(Waiting(), "shop-storage-zone-b-1 to fetch the rows");
  AllUp();
  Settle();
  EXPECT_EQ(Flagged(), "a-1 ");
}

}  // namespace
}  // namespace borealis::reconcile
