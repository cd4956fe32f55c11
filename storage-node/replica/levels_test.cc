#include "storage-node/replica/levels.h"

#include <gtest/gtest.h>

namespace borealis::replica {
namespace {

constexpr env::MonotonicTime kNow(std::chrono::seconds(100));

TEST(Levels, TheOldestProgramDecidesBeItALearnersOrALeavingOnes) {
  raft::Config config;
  config.voters = {MemberId(1), MemberId(2)};
  config.outgoing = {MemberId(1), MemberId(3)};
  config.learners = {MemberId(4)};
  for (uint64_t oldest = 1; oldest <= 4; ++oldest) {
    Levels levels(MemberId(1), oldest == 1 ? 2 : 3);
    for (uint64_t id = 2; id <= 4; ++id) levels.OnReport(MemberId(id), id == oldest ? 2 : 3, kNow);
    levels.OnReport(MemberId(5), 1, kNow);  // not in the group
    EXPECT_EQ(levels.KnownByAll(config, kNow), 2u) << oldest;
  }
}

TEST(Levels, OnlyTheLatestReportCountsAndOnlyWhileFresh) {
  Levels levels(MemberId(1), 3);
  EXPECT_EQ(levels.KnownBy(MemberId(2), kNow), 1u);
  levels.OnReport(MemberId(2), 3, kNow);
  levels.OnReport(MemberId(2), 2, kNow);
  EXPECT_EQ(levels.KnownBy(MemberId(2), kNow + Levels::kFresh), 2u);
  EXPECT_EQ(levels.KnownBy(MemberId(2), kNow + 2 * Levels::kFresh), 1u);
}

TEST(Levels, AWriterThatHasNotSaidIsOfRelease02) {
  Levels levels(MemberId(1), 3);
  levels.OnWriter(Incarnation(1), 3);
  levels.OnWriter(Incarnation(2), 3);
  levels.KeepWriters({Incarnation(2), Incarnation(3)});
  EXPECT_EQ(levels.KnownBy(Incarnation(1)), 2u);
  EXPECT_EQ(levels.KnownBy(Incarnation(2)), 3u);
  EXPECT_EQ(levels.KnownBy(Incarnation(3)), 2u);
}

}  // namespace
}  // namespace borealis::replica
