#include "proxy/pool/placement.h"

#include <gtest/gtest.h>

#include <vector>

namespace borealis::proxy {
namespace {

void Place(std::vector<Candidate>* writers, size_t sessions) {
  for (size_t i = 0; i < sessions; ++i) {
    Candidate& chosen = writers->at(*ChooseWriter(*writers));
    ++chosen.sessions;
    ++chosen.own;
  }
}

TEST(PlacementTest, PrefersItsOwnZoneUntilThatIsMuchBusier) {
  std::vector<Candidate> writers = {{.local = false}, {.local = true}};
  Place(&writers, 5);
  EXPECT_EQ(writers[0].sessions, 0u);
  Place(&writers, 95);
  EXPECT_EQ(writers[0].sessions, 32u);
  EXPECT_FALSE(Rebalance(writers)) << "what was just placed is not moved";
}

TEST(PlacementTest, AFreeSlotComesBeforeASwap) {
  std::vector<Candidate> writers = {{.sessions = 1, .has_room = false, .can_swap = true},
                                    {.local = false, .sessions = 9}};
  EXPECT_EQ(ChooseWriter(writers), 1u);
  writers[1].has_room = false;
  EXPECT_EQ(ChooseWriter(writers), 0u);
  writers[0].can_swap = false;
  EXPECT_FALSE(ChooseWriter(writers));
  EXPECT_FALSE(Rebalance({}));
}

TEST(PlacementTest, SpreadsOverAddedWritersAndComesToRest) {
  std::vector<Candidate> writers(3);
  Place(&writers, 1500);
  writers.resize(5);
  int rounds = 0;
  while (const std::optional<Shedding> shedding = Rebalance(writers)) {
    writers[shedding->from].sessions -= shedding->sessions;
    writers[shedding->from].own -= shedding->sessions;
    Place(&writers, shedding->sessions);
    ASSERT_LT(++rounds, 60);
  }
  for (const Candidate& writer : writers)
    EXPECT_NEAR(static_cast<double>(writer.sessions), 300, 30);
}

}  // namespace
}  // namespace borealis::proxy
