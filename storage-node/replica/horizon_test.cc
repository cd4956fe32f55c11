#include "storage-node/replica/horizon.h"

#include <gtest/gtest.h>

namespace borealis::replica {
namespace {

using std::chrono::seconds;

env::MonotonicTime At(int second) {
  return env::MonotonicTime() + seconds(second);
}
std::vector<Incarnation> Live(std::initializer_list<uint64_t> ids) {
  std::vector<Incarnation> out;
  for (uint64_t id : ids) out.emplace_back(id);
  return out;
}

class HorizonTest : public ::testing::Test {
 protected:
  // "propose 5 fence 3 4"
  std::string Decide(const std::vector<Incarnation>& live, uint64_t certified, uint64_t horizon,
                     int second) {
    const auto decision = keeper_.Decide(live, Version(certified), Version(horizon), At(second));
    std::string out;
    if (decision.propose) out += "propose " + std::to_string(decision.propose->value());
    for (Incarnation i : decision.fence) out += " fence " + std::to_string(i.value());
    return out;
  }
  void Promise(uint64_t incarnation, uint64_t version, int second) {
    keeper_.OnPromise(Incarnation(incarnation), Version(version), At(second));
  }
  HorizonKeeper keeper_{seconds(60)};
};

TEST_F(HorizonTest, IsTheLeastPromiseOfAllThatLive) {
  Promise(1, 50, 0);
  Promise(2, 40, 0);
  EXPECT_EQ(Decide(Live({1, 2}), 100, 10, 1), "propose 40");
  EXPECT_EQ(Decide(Live({1, 2}), 100, 40, 1), "") << "it is there already";
  EXPECT_EQ(Decide(Live({1}), 100, 40, 1), "propose 50") << "2 was fenced";
}

TEST_F(HorizonTest, WaitsForWhomItHasNotHeardOf) {
  Promise(1, 50, 0);
  EXPECT_EQ(Decide(Live({1, 2}), 100, 10, 1), "");
  Promise(2, 60, 2);
  EXPECT_EQ(Decide(Live({1, 2}), 100, 10, 3), "propose 50");
  keeper_.Reset();
  EXPECT_EQ(Decide(Live({1, 2}), 100, 50, 4), "") << "a new leader knows nothing";
}

TEST_F(HorizonTest, NeverAboveWhatIsCertifiedAndNeverBack) {
  Promise(1, 500, 0);
  EXPECT_EQ(Decide(Live({1}), 100, 10, 1), "propose 100");
  Promise(1, 90, 1);  // lowered, or late by another connection
  EXPECT_EQ(Decide(Live({1}), 600, 100, 1), "");
  Promise(1, 500, 1);
  EXPECT_EQ(Decide(Live({1}), 600, 100, 1), "propose 500");
  EXPECT_EQ(Decide(Live({}), 600, 100, 1), "") << "nobody is there who could have promised";
}

TEST_F(HorizonTest, FencesTheSilent) {
  Promise(1, 50, 0);
  EXPECT_EQ(Decide(Live({1, 2}), 100, 10, 30), "") << "2 is known since now";
  Promise(1, 55, 50);
  EXPECT_EQ(Decide(Live({1, 2}), 100, 10, 89), "");
  EXPECT_EQ(Decide(Live({1, 2}), 100, 10, 90), " fence 2");
  Promise(2, 70, 91);
  EXPECT_EQ(Decide(Live({1, 2}), 100, 10, 92), "propose 55") << "it was only late";
  EXPECT_EQ(Decide(Live({2}), 100, 55, 93), "propose 70");
}

}  // namespace
}  // namespace borealis::replica
