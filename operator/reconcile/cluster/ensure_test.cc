// What is made and what owns it, also when the API server refuses some of it.
#include "operator/kube/client.h"
#include "operator/reconcile/cluster/cluster_test_util.h"

namespace borealis::reconcile {
namespace {

class OwnershipTest : public ClusterTest {
 protected:
  // Of the objects that hold the cluster's data, those that the garbage collector would take.
  int Owned() {
    int owned = 0;
    for (const kube::Resource& kind :
         {kube::PersistentVolumeClaims(), kube::ConfigMaps(), kube::Secrets()}) {
      const auto found = api_.List(kind, "ns", "");
      for (const Json& object : found->items) {
        owned += !kube::At(object, {"metadata", "ownerReferences"}).empty();
      }
    }
    return owned;
  }
  std::string Policy() { return kube::TextAt(Status(), {"deletionPolicy"}); }
};

TEST_F(OwnershipTest, FollowsTheDeletionPolicyAlsoWhilePaused) {
  Spec({{"deletionPolicy", "Delete"}});
  Healthy();
  ASSERT_EQ(Owned(), 9) << "six volumes, the identity and two Secrets";
  EXPECT_EQ(Policy(), "Delete");
  Spec({{"paused", true}});
  Settle();
  Spec({{"deletionPolicy", "Retain"}});
  Settle();
  EXPECT_EQ(Owned(), 0);
  EXPECT_EQ(Policy(), "Retain");
  EXPECT_EQ(Waiting(), "spec.paused is true: nothing is changed");
  Spec({{"deletionPolicy", "Delete"}});
  Settle();
  EXPECT_EQ(Owned(), 9);
}

// Somebody who is about to delete a broken cluster must be able to keep its volumes.
TEST_F(OwnershipTest, IsGivenUpAlsoWithoutTheIdentity) {
  Spec({{"deletionPolicy", "Delete"}});
  Healthy();
  ASSERT_TRUE(api_.Delete(kube::ConfigMaps(), "ns", "shop-identity", {}).ok());
  Spec({{"deletionPolicy", "Retain"}});
  Settle();
  EXPECT_EQ(Owned(), 0);
  EXPECT_EQ(Policy(), "Retain");
}

TEST_F(OwnershipTest, TheStatusNamesAPolicyOnlyOnceItHolds) {
  Spec({{"deletionPolicy", "Delete"}});
  Healthy();
  Spec({{"deletionPolicy", "Retain"}});
  api_.FailNextWrite(Unavailable("HTTP 503"));
  Settle(1);
  EXPECT_FALSE(last_.status.ok());
  EXPECT_GT(Owned(), 0);
  EXPECT_EQ(Policy(), "");
  Settle(1);
  EXPECT_EQ(Owned(), 0);
  EXPECT_EQ(Policy(), "Retain");
}

// kubectl replace --force: the garbage collector is still busy with the former cluster.
TEST_F(OwnershipTest, AFormerClustersIdentityIsLeftToTheGarbageCollector) {
  Spec({{"deletionPolicy", "Delete"}});
  Healthy();
  ASSERT_TRUE(api_.Delete(kube::MultiMasterClusters(), "ns", "shop", {}).ok());
  Cluster({{"deletionPolicy", "Delete"}, {"storage", {{"size", "1Gi"}}}});
  const uint64_t version = std::stoull(api_.List(kube::Pods(), "ns", "")->resource_version);
  Settle();
  for (const kube::Resource& kind :
       {kube::PersistentVolumeClaims(), kube::ConfigMaps(), kube::Secrets()}) {
    const auto found = api_.List(kind, "ns", "");
    for (const Json& object : found->items) {
      EXPECT_LE(std::stoull(kube::TextAt(object, {"metadata", "resourceVersion"})), version)
          << kube::Name(object) << " was touched";
    }
  }
  EXPECT_EQ(kube::TextAt(Status(), {"clusterId"}), "");
  EXPECT_NE(Waiting().find("former cluster"), std::string::npos) << Waiting();

  // The identity goes first, the volumes when their pods have stopped.
  ASSERT_TRUE(api_.Delete(kube::ConfigMaps(), "ns", "shop-identity", {}).ok());
  Settle();
  EXPECT_TRUE(api_.Names(kube::ConfigMaps()).empty());
  EXPECT_NE(Waiting().find("former cluster"), std::string::npos) << Waiting();
  for (const kube::Resource& kind :
       {kube::Pods(), kube::PersistentVolumeClaims(), kube::Secrets()}) {
    for (const std::string& name : api_.Names(kind)) {
      ASSERT_TRUE(api_.Delete(kind, "ns", name, {}).ok());
    }
  }
  nodes_.beats.clear();
  Settle();
  AllUp();
  Settle();
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
  EXPECT_EQ(Owned(), 9);
}

class SecretTest : public OwnershipTest {
 protected:
  Json Secret() { return *api_.Get(kube::Secrets(), "ns", "shop-superuser"); }
  std::string Events(const std::string& reason) {
    std::string messages;
    const auto events = events_api_.List(kube::Events(), "ns", "");
    for (const Json& event : events->items) {
      if (event["reason"] == reason) messages += event["message"].get<std::string>();
    }
    return messages;
  }
};

TEST_F(SecretTest, ASecretThatWasLostIsToldOfAlsoByANewOperator) {
  Healthy();
  EXPECT_EQ(Events("SecretRecreated"), "");
  const Json before = Secret()["data"]["password"];
  ASSERT_TRUE(api_.Delete(kube::Secrets(), "ns", "shop-superuser", {}).ok());
  ClusterReconciler fresh(
      Context{api_, reader_, nodes_, events_, world_.clock(), random_, {"s", "w", "c"}, {}});
  fresh.Reconcile("ns", "shop");
  EXPECT_NE(Secret()["data"]["password"], before);
  EXPECT_NE(Events("SecretRecreated").find("a new password"), std::string::npos);
}

TEST_F(SecretTest, ANewClusterHasAnOwnerForTheDatabaseApp) {
  Healthy();
  const Json app = *api_.Get(kube::Secrets(), "ns", "shop-app");
  EXPECT_EQ(*kube::DecodeBase64(kube::TextAt(app, {"data", "dbname"})), "app");
  EXPECT_NE(app["data"]["password"], Secret()["data"]["password"]);
  const std::string pod = api_.Get(kube::Pods(), "ns", "shop-w-0")->dump();
  EXPECT_NE(pod.find("--initial-database=app"), std::string::npos);
}

TEST_F(SecretTest, AClusterOfRelease01GetsNoSecretForARoleThatItLacks) {
  Healthy();
  const Json old = {{"data", {{"appDatabase", nullptr}}}};
  ASSERT_TRUE(api_.Patch(kube::ConfigMaps(), "ns", "shop-identity", old, {}).ok());
  ASSERT_TRUE(api_.Delete(kube::Secrets(), "ns", "shop-app", {}).ok());
  ClusterReconciler fresh(
      Context{api_, reader_, nodes_, events_, world_.clock(), random_, {"s", "w", "c"}, {}});
  fresh.Reconcile("ns", "shop");
  EXPECT_EQ(api_.Get(kube::Secrets(), "ns", "shop-app").code(), Code::kNotFound);
}

TEST_F(SecretTest, AnotherOwnersSecretIsNotTouched) {
  ASSERT_TRUE(
      api_.Create(kube::Secrets(), {{"metadata", {{"name", "shop-superuser"}, {"namespace", "ns"}}},
                                    {"stringData", {{"password", "theirs"}}}})
          .ok());
  const Json theirs = Secret();
  Spec({{"deletionPolicy", "Delete"}});
  World();
  Settle();
  EXPECT_EQ(Waiting(), "the name of the Secret shop-superuser: another owns it");
  EXPECT_EQ(Secret(), theirs) << "it would be deleted with the cluster";
  ASSERT_TRUE(api_.Delete(kube::Secrets(), "ns", "shop-superuser", {}).ok());
  Settle();
  EXPECT_EQ(Waiting(), "");
  EXPECT_TRUE(Secret()["data"].contains("uri"));
}

class RefusedTest : public ClusterTest {
 protected:
  explicit RefusedTest(int members = 3) : ClusterTest(members) {
    Healthy();
    nodes_.group.settled = true;
    nodes_.group.highest_id = 3;
    for (uint64_t id = 1; id <= 3; ++id) nodes_.group.members[id].role = "voter";
  }
  void Resize(int members) {
    ASSERT_TRUE(api_.Patch(kube::MultiMasterClusters(), "ns", "shop",
                           {{"spec", {{"storage", {{"members", members}}}}}}, {})
                    .ok());
  }
  void Lose(const std::string& pod) {
    ASSERT_TRUE(api_.Delete(kube::Pods(), "ns", pod, {}).ok());
    nodes_.beats.erase(pod);
  }
};

TEST_F(RefusedTest, AVolumeThatIsRefusedKeepsNothingElseFromHealing) {
  api_.Refuse(kube::PersistentVolumeClaims(),
              borealis::Status(Code::kUnauthenticated, "HTTP 403 Forbidden: exceeded quota"));
  Resize(6);
  Settle();
  EXPECT_NE(Waiting().find("exceeded quota"), std::string::npos) << Waiting();
  EXPECT_TRUE(last_.status.ok()) << "trying again faster and slower is no help";
  Lose("shop-storage-zone-b-0");
  Lose("shop-w-1");
  Settle();
  EXPECT_TRUE(HasPod("shop-storage-zone-b-0"));
  EXPECT_TRUE(HasPod("shop-w-1"));
  AllUp();
  Resize(3);
  Settle(10);
  EXPECT_EQ(kube::TextAt(Status(), {"summary"}), "ready");
}

TEST_F(RefusedTest, AnErrorWithOneObjectKeepsNoOtherFromBeingMade) {
  for (const char* pod : {"shop-storage-zone-b-0", "shop-storage-zone-c-0", "shop-w-1"}) Lose(pod);
  api_.FailNextWrite(Unavailable("HTTP 503"));
  Settle(1);
  EXPECT_FALSE(last_.status.ok()) << "it is tried again soon";
  EXPECT_FALSE(HasPod("shop-storage-zone-b-0"));
  EXPECT_TRUE(HasPod("shop-storage-zone-c-0"));
  EXPECT_TRUE(HasPod("shop-w-1"));
  Settle(1);
  EXPECT_TRUE(HasPod("shop-storage-zone-b-0"));
}

// A crash loop may end by itself; a pod that cannot be made again is gone.
TEST_F(RefusedTest, WhilePodsAreRefusedNoneIsDeletedThatMayComeRound) {
  api_.Refuse(kube::Pods(), borealis::Status(Code::kUnauthenticated, "HTTP 403 Forbidden: policy"));
  Lose("shop-storage-zone-b-0");
  const Json container = {{"name", "writer"},
                          {"state", {{"waiting", {{"reason", "CrashLoopBackOff"}}}}}};
  const auto set = [this](const std::string& pod, const Json& status) {
    ASSERT_TRUE(api_.Patch(kube::Pods(), "ns", pod, {{"status", status}}, {}).ok());
  };
  set("shop-w-1", {{"phase", "Failed"}});
  set("shop-w-2", {{"containerStatuses", Json::array({container})}});
  const std::string looping = kube::Uid(*api_.Get(kube::Pods(), "ns", "shop-w-2"));
  Settle();
  EXPECT_NE(Waiting().find("shop-storage-zone-b-0"), std::string::npos) << Waiting();
  EXPECT_FALSE(HasPod("shop-w-1")) << "it would never run again";
  ASSERT_TRUE(HasPod("shop-w-2"));
  api_.Refuse(kube::Pods(), {});
  Settle();
  EXPECT_EQ(api_.Names(kube::Pods()).size(), 6u);
  EXPECT_NE(kube::Uid(*api_.Get(kube::Pods(), "ns", "shop-w-2")), looping);
}

// An operator that has just begun to lead has asked nobody yet.
TEST_F(ClusterTest, AnOperatorThatHasHeardNobodyYetSaysNothing) {
  Healthy();
  const Json before = Status();
  const auto beats = std::exchange(nodes_.beats, {});
  ClusterReconciler fresh(
      Context{api_, reader_, nodes_, events_, world_.clock(), random_, {"s", "w", "c"}, {}});
  last_ = fresh.Reconcile("ns", "shop");
  EXPECT_EQ(Status(), before);
  EXPECT_LE(last_.again, env::Duration(500'000));
  // Who has been asked and does not answer is not ready.
  nodes_.beats = beats;
  nodes_.beats["shop-storage-zone-b-0"] = {};
  nodes_.beats["shop-storage-zone-b-0"].silence = env::Duration(1'600'000);
  last_ = fresh.Reconcile("ns", "shop");
  EXPECT_EQ(Status()["storage"]["ready"], 5);
}

}  // namespace
}  // namespace borealis::reconcile
