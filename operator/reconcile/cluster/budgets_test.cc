// What Kubernetes may evict.
#include "operator/reconcile/cluster/cluster_test_util.h"

namespace borealis::reconcile {
namespace {

class BudgetsTest : public ClusterTest {
 protected:
  Json Budget(const std::string& name) {
    return kube::At(*api_.Get(kube::PodDisruptionBudgets(), "ns", name), {"spec"});
  }
};

// Kubernetes reads `maxUnavailable` against the scale of the pods' controller, which is the number
// of writers: only a number of pods says how many members must stay.
TEST_F(BudgetsTest, OneMemberAtATimeMayBeEvictedWhateverTheNumberOfWriters) {
  Healthy();
  for (const int writers : {3, 7, 1}) {
    Scale(writers);
    Settle();
    EXPECT_EQ(Budget("shop-storage").value("minAvailable", 0), 5) << writers << " writers";
    EXPECT_TRUE(Budget("shop-storage").value("maxUnavailable", Json()).is_null());
  }
}

TEST_F(BudgetsTest, TheRestOfAZoneMayGoWhileTheOtherFourAreReady) {
  Healthy();
  nodes_.beats["shop-storage-zone-b-0"].ready = false;
  Settle();
  EXPECT_EQ(Budget("shop-storage")["minAvailable"], 4);
  EXPECT_EQ(Budget("shop-storage")["selector"]["matchExpressions"].dump(),
            R"([{"key":"borealisdb.io/zone","operator":"NotIn","values":["zone-b"]}])");
  nodes_.beats["shop-storage-zone-c-0"].ready = false;
  Settle();
  EXPECT_EQ(Budget("shop-storage")["minAvailable"], 5);
  EXPECT_FALSE(Budget("shop-storage")["selector"].contains("matchExpressions"));
}

TEST_F(BudgetsTest, ABudgetOfAnEarlierVersionIsMended) {
  Healthy();
  ASSERT_TRUE(api_.Patch(kube::PodDisruptionBudgets(), "ns", "shop-storage",
                         {{"spec", {{"maxUnavailable", 1}, {"minAvailable", nullptr}}}}, {})
                  .ok());
  Settle();
  // The API server refuses both at once.
  EXPECT_EQ(Budget("shop-storage").value("minAvailable", 0), 5);
  EXPECT_FALSE(Budget("shop-storage").contains("maxUnavailable"));
}

}  // namespace
}  // namespace borealis::reconcile
