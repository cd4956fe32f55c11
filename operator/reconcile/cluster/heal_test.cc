// Which pods the operator takes for dead or outdated, and which it leaves alone.
#include "operator/reconcile/cluster/cluster_test_util.h"

namespace borealis::reconcile {
namespace {

constexpr char kFirst[] = "shop-storage-zone-a-1", kSecond[] = "shop-storage-zone-b-0";

class HealTest : public ClusterTest {
 protected:
  HealTest() { Healthy(); }

  std::map<std::string, std::string> Uids() {
    std::map<std::string, std::string> uids;
    const auto pods = api_.List(kube::Pods(), "ns", "");
    for (const Json& pod : pods->items) {
      uids[kube::Name(pod)] = kube::Uid(pod);
    }
    return uids;
  }
  std::string UidOf(const std::string& pod) { return Uids()[pod]; }
  std::string Serving(const std::string& pod) {
    return kube::Label(*api_.Get(kube::Pods(), "ns", pod), specs::kServingLabel);
  }
  void SetStatus(const std::string& pod, const Json& status) {
    ASSERT_TRUE(api_.Patch(kube::Pods(), "ns", pod, {{"status", status}}, {}).ok());
  }
  // What kubelet says of it.
  void SetReady(const std::string& pod, bool ready) {
    const Json condition = {{"type", "Ready"}, {"status", ready ? "True" : "False"}};
    SetStatus(pod, {{"conditions", Json::array({condition})}});
  }
  void SetWaiting(const std::string& pod, const std::string& reason, int exit_code = 0) {
    const Json container = {{"name", "storage"},
                            {"state", {{"waiting", {{"reason", reason}}}}},
                            {"lastState", {{"terminated", {{"exitCode", exit_code}}}}}};
    SetStatus(pod, {{"containerStatuses", Json::array({container})}});
  }
  void Silence(const std::string& pod, int seconds) {
    nodes_.beats[pod].silence = std::chrono::seconds(seconds);
  }
  // Changes the spec of all pods, and runs.
  void Roll(int runs) {
    const Json resources = {{"resources", {{"requests", {{"cpu", "2"}}}}}};
    Spec({{"storage", resources}, {"writers", resources}});
    Settle(runs);
  }
};

// Its node's network is broken, but it reaches the API server and a pod beside it.
TEST_F(HealTest, AnOperatorThatIsPartlyCutOffChangesNothing) {
  const auto before = Uids();
  for (auto& [name, beat] : nodes_.beats) {
    if (name != "shop-w-0") beat.silence = std::chrono::seconds(90);
  }
  Settle();
  EXPECT_EQ(Uids(), before);
  for (const char* writer : {"shop-w-0", "shop-w-1", "shop-w-2"}) {
    EXPECT_EQ(Serving(writer), "true") << writer;
  }
}

// As by a NetworkPolicy that closes their admin port.
TEST_F(HealTest, TheLastWritersStayInTheServicesWhileKubeletCallsThemReady) {
  const auto before = Uids();
  for (const char* writer : {"shop-w-0", "shop-w-1", "shop-w-2"}) Silence(writer, 20);
  Settle();
  EXPECT_EQ(Serving("shop-w-0") + Serving("shop-w-1") + Serving("shop-w-2"), "truetruetrue");
  SetReady("shop-w-1", false);
  Settle(1);
  EXPECT_EQ(Serving("shop-w-0") + Serving("shop-w-1") + Serving("shop-w-2"), "truefalsetrue");
  nodes_.beats["shop-w-2"].silence = {};
  Settle(1);
  EXPECT_EQ(Serving("shop-w-0") + Serving("shop-w-1") + Serving("shop-w-2"), "falsefalsetrue");
  EXPECT_EQ(Uids(), before);
}

TEST_F(HealTest, ASilentMemberIsMadeAgainOnlyIfKubeletDoesNotCallItReady) {
  const std::string before = UidOf(kFirst);
  Silence(kFirst, 90);
  Settle();
  EXPECT_EQ(UidOf(kFirst), before);
  EXPECT_NE(Waiting().find(kFirst), std::string::npos) << Waiting();
  nodes_.beats[kFirst].answered = false;  // as after a start of the operator
  Settle();
  EXPECT_NE(Waiting().find(kFirst), std::string::npos) << Waiting();
  SetReady(kFirst, false);
  Settle();
  EXPECT_EQ(UidOf(kFirst), before) << "it may still start";
  nodes_.beats[kFirst].answered = true;
  Settle(1);
  EXPECT_FALSE(HasPod(kFirst));
}

// Kubernetes does not hear its node either: deleted now, it would stop when the node is back, with
// all others of which that is true.
TEST_F(HealTest, ASilentMemberOfANodeThatIsCutOffIsLeftAlone) {
  const std::string before = UidOf(kFirst);
  const auto hear = [this](const char* status) {
    const Json condition = {{"type", "Ready"}, {"status", status}};
    ASSERT_TRUE(api_.Patch(kube::WholeNodes(), "", "node-a",
                           {{"status", {{"conditions", Json::array({condition})}}}}, {})
                    .ok());
  };
  ASSERT_TRUE(
      api_.Patch(kube::Pods(), "ns", kFirst, {{"spec", {{"nodeName", "node-a"}}}}, {}).ok());
  hear("Unknown");
  Silence(kFirst, 90);
  SetReady(kFirst, false);
  Settle();
  EXPECT_EQ(UidOf(kFirst), before);
  hear("True");
  Settle(1);
  EXPECT_FALSE(HasPod(kFirst));
}

TEST_F(HealTest, OfSeveralSilentMembersOneIsMadeAgainAtATime) {
  const auto before = Uids();
  for (const char* pod : {kFirst, kSecond}) {
    Silence(pod, 90);
    SetReady(pod, false);
  }
  Settle(1);
  EXPECT_FALSE(HasPod(kFirst));
  nodes_.beats.erase(kFirst);
  Settle();
  EXPECT_EQ(UidOf(kSecond), before.at(kSecond));
  // The first does not come up, and holds nobody up for ever.
  world_.RunFor(std::chrono::seconds(61));
  Settle();
  EXPECT_NE(UidOf(kSecond), before.at(kSecond));
}

TEST_F(HealTest, APodThatCrashesAgainBeforeItServesIsMadeAgainToo) {
  std::string uid = UidOf(kFirst);
  for (int i = 0; i < 4; ++i) {
    SetWaiting(kFirst, "CrashLoopBackOff", 139);
    nodes_.beats.erase(kFirst);
    Settle();
    EXPECT_NE(UidOf(kFirst), uid) << "crash " << i;
    uid = UidOf(kFirst);
    world_.RunFor(std::chrono::seconds(61));
  }
}

// Without a leader nobody is ready: that is no fault of the pods.
TEST_F(HealTest, ARolloutTouchesNobodyWhileTheMembersHaveNoLeader) {
  const auto before = Uids();
  for (const auto& [name, uid] : before) {
    nodes_.beats[name].ready = false;
    nodes_.beats[name].member_role = "follower";
    SetReady(name, false);
  }
  Roll(5);
  EXPECT_EQ(Uids(), before);
}

TEST_F(HealTest, ARolloutChangesWhatCannotStartWhateverTheOthersDo) {
  const auto before = Uids();
  for (const auto& [name, uid] : before) {
    nodes_.beats[name].ready = false;
    SetReady(name, false);
  }
  nodes_.beats.erase(kFirst);
  SetWaiting(kFirst, "ImagePullBackOff");
  Roll(2);
  EXPECT_NE(UidOf(kFirst), before.at(kFirst));
  Roll(3);
  EXPECT_EQ(UidOf(kSecond), before.at(kSecond));
}

// It runs, but what it was given keeps it from getting ready: nobody else would change that.
TEST_F(HealTest, ARolloutChangesTheOnlyOneThatIsNotReady) {
  const auto before = Uids();
  nodes_.beats[kSecond].ready = false;
  SetReady(kSecond, false);
  Roll(1);
  EXPECT_FALSE(HasPod(kSecond));
  EXPECT_EQ(Uids().size(), before.size() - 1);
}

TEST_F(HealTest, ARolloutDrainsAWriterThatIsNotReadyThoughTheMembersAre) {
  for (const char* writer : {"shop-w-1", "shop-w-2"}) {
    nodes_.beats[writer].ready = false;
    SetReady(writer, false);
  }
  Roll(3);
  const auto drains = [this](const char* writer) {
    return !kube::Annotation(*api_.Get(kube::Pods(), "ns", writer), specs::kDrainAnnotation)
                .empty();
  };
  EXPECT_TRUE(drains("shop-w-1"));
  EXPECT_FALSE(drains("shop-w-2")) << "one at a time";
  EXPECT_FALSE(drains("shop-w-0"));
}

// It takes a while to stop, and then to start.
TEST_F(HealTest, ARolloutWaitsForTheWriterBeforeAlsoWhileThatIsStopping) {
  for (const auto& [name, uid] : Uids()) {
    if (name.find("-w-") == std::string::npos) continue;
    ASSERT_TRUE(api_.Patch(kube::Pods(), "ns", name,
                           {{"metadata", {{"annotations", {{specs::kHashAnnotation, "old"}}}}}}, {})
                    .ok());
  }
  ASSERT_TRUE(api_.Patch(kube::Pods(), "ns", "shop-w-0",
                         {{"metadata",
                           {{"deletionTimestamp", kube::FormatTime(0)},
                            {"annotations", {{specs::kDrainAnnotation, kube::FormatTime(0)}}},
                            {"labels", {{specs::kServingLabel, "false"}}}}}},
                         {})
                  .ok());
  Settle(3);
  for (const char* writer : {"shop-w-1", "shop-w-2"}) {
    const Json pod = *api_.Get(kube::Pods(), "ns", writer);
    EXPECT_EQ(kube::Annotation(pod, specs::kDrainAnnotation), "") << writer;
  }
}

}  // namespace
}  // namespace borealis::reconcile
