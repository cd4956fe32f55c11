#include "storage-node/mvcc/rocks_write_pacer.h"

#include <gtest/gtest.h>

#include <chrono>

namespace borealis::mvcc::rocks {
namespace {

constexpr uint64_t kMiB = 1 << 20;

// Returns how much of the limiter's budget a piece takes.
int64_t Charge(WritePacer* pacer, rocksdb::Env::IOPriority priority) {
  const int64_t before = pacer->GetTotalBytesThrough(rocksdb::Env::IO_TOTAL);
  pacer->Request(kWritePieceBytes, priority, nullptr);
  return pacer->GetTotalBytesThrough(rocksdb::Env::IO_TOTAL) - before;
}

TEST(WritePacerTest, ThePaceRisesWithTheBacklog) {
  EXPECT_EQ(CompactionPace({.level0_files = 4}), 25 * kMiB);
  EXPECT_EQ(CompactionPace({.level0_files = 6}), 100 * kMiB);
  EXPECT_EQ(CompactionPace({.compaction_bytes = 6000 * kMiB}), 100 * kMiB);
  // Ingestion stops at 12 files.
  EXPECT_GT(CompactionPace({.level0_files = 11}), 3000 * kMiB);
  EXPECT_GT(CompactionPace({.level0_files = 1000}), 3000 * kMiB);
  EXPECT_EQ(FlushPace({.full_memtables = 1}), 50 * kMiB);
  EXPECT_GT(FlushPace({.full_memtables = 2}), 3000 * kMiB);
}

TEST(WritePacerTest, CompactionsWaitWithoutABacklog) {
  WritePacer pacer([] { return Backlog(); });
  const auto began = std::chrono::steady_clock::now();
  for (int i = 0; i < 8; ++i) EXPECT_EQ(Charge(&pacer, rocksdb::Env::IO_LOW), kWritePieceBytes);
  EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::milliseconds(50));
}

TEST(WritePacerTest, UrgentWritesWaitLessOrNotAtAll) {
  WritePacer pacer([] { return Backlog{.level0_files = 7}; });
  EXPECT_EQ(Charge(&pacer, rocksdb::Env::IO_LOW), kWritePieceBytes / 8);
  EXPECT_EQ(Charge(&pacer, rocksdb::Env::IO_USER), 0);
  {
    const WritePacer::Hurry hurry(&pacer);
    EXPECT_EQ(Charge(&pacer, rocksdb::Env::IO_HIGH), 0);
  }
  EXPECT_EQ(Charge(&pacer, rocksdb::Env::IO_HIGH), kWritePieceBytes / 2);
}

}  // namespace
}  // namespace borealis::mvcc::rocks
