#include "storage-node/replica/row_holders.h"

#include <gtest/gtest.h>

namespace borealis::replica {
namespace {

// The view of member 4. Members 1 to 3 are full, and each zone has one of them.
class RowHoldersTest : public ::testing::Test {
 protected:
  RowHoldersTest() {
    raft::Config config;
    for (uint64_t id = 1; id <= 6; ++id) {
      config.voters.emplace_back(id);
      config.info.push_back({MemberId(id), "", std::to_string(id % 3)});
    }
    holders_.SetConfig(config);
    for (uint64_t id = 1; id <= 6; ++id) Report(id, id <= 3, id <= 3);
  }
  void Report(uint64_t id, bool has_rows, bool wants_rows, uint64_t first = 50,
              uint64_t last = 100) {
    const wire::Holdings report{has_rows,       wants_rows,      false,         LogIndex(last - id),
                                LogIndex(last), LogIndex(first), LogIndex(last)};
    holders_.OnReport(MemberId(id), *wire::DecodeHoldings(wire::EncodeHoldings(report)), now_);
  }
  bool MayDrop() { return holders_.MayDropRows(LogIndex(50), now_); }

  RowHolders holders_{MemberId(4)};
  env::MonotonicTime now_;
};

TEST_F(RowHoldersTest, RowsGoOnlyWhileThreeZonesKeepThem) {
  EXPECT_TRUE(MayDrop());
  Report(1, true, false);
  EXPECT_FALSE(MayDrop()) << "member 1 may drop its own";
  Report(5, true, true);
  EXPECT_FALSE(MayDrop()) << "members 2 and 5 share a zone";
  Report(1, false, true);
  EXPECT_FALSE(MayDrop()) << "member 1 is still fetching them";
  Report(1, true, true, 1, 48);
  EXPECT_FALSE(MayDrop()) << "entry 49 is neither there nor in this log";
  Report(1, true, true, 1, 49);
  EXPECT_TRUE(MayDrop());
  now_ += 2 * RowHolders::kFresh;
  EXPECT_FALSE(MayDrop());
}

TEST_F(RowHoldersTest, OnlyTheStoresOfVotersCountForTrimming) {
  Report(7, true, true, 50, 200);
  EXPECT_EQ(holders_.FlushedBy(3), LogIndex(97));
  EXPECT_EQ(holders_.FlushedBy(2), LogIndex(98));
  Report(3, false, true);
  EXPECT_EQ(holders_.FlushedBy(3), LogIndex());
}

TEST_F(RowHoldersTest, AChangeMustNotRemoveACopy) {
  Report(7, false, false);
  EXPECT_TRUE(holders_.CheckChange({{}, {MemberId(7)}, {MemberId(5)}}).ok());
  EXPECT_FALSE(holders_.CheckChange({{}, {MemberId(7)}, {MemberId(2)}}).ok());
  EXPECT_TRUE(holders_.CheckChange({{}, {}, {MemberId(4), MemberId(5), MemberId(6)}}).ok());
  EXPECT_FALSE(holders_.CheckChange({{}, {}, {MemberId(1), MemberId(5), MemberId(6)}}).ok());
}

TEST_F(RowHoldersTest, FindsALogThatReachesALaggingMember) {
  Report(3, true, true, 1, 20);
  Report(5, false, false, 21);
  Report(6, false, false, 22);
  EXPECT_EQ(holders_.Bridges(MemberId(3), LogIndex(50), now_), std::vector{MemberId(5)});
}

TEST_F(RowHoldersTest, RowsComeFromTheSameZoneIfItHasThem) {
  EXPECT_EQ(holders_.RowSources(LogIndex(60), now_).front(), MemberId(1));
  Report(1, true, true, 1, 20);
  EXPECT_EQ(holders_.RowSources(LogIndex(60), now_).front(), MemberId(2));
}

TEST(Holdings, MalformedReportsAreRefused) {
  const Bytes good = wire::EncodeHoldings({});
  for (const Bytes& bad : {Bytes(), good.substr(1), good + "x", "\x08" + good.substr(1)}) {
    EXPECT_EQ(wire::DecodeHoldings(bad).code(), Code::kCorruption);
  }
}

}  // namespace
}  // namespace borealis::replica
