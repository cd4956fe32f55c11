// What locks cost. Waiting, deadlocks and modes are tested through transactions, in txn_test.cc.
#include "writer-node/txn/lock_table.h"

#include <gtest/gtest.h>
#include <malloc.h>

namespace borealis::txn {
namespace {

int64_t HeapBytes() {
  const struct mallinfo2 info = mallinfo2();
  return static_cast<int64_t>(info.uordblks + info.hblkhd);
}

// Memory stands in for time, which a test can't hold steady: a container that grows in one step
// clears or moves all of that while every other session of the writer waits.
TEST(LockTableTest, NoLockCostsMuchMoreThanAnother) {
  constexpr size_t kLocks = 20'000;
  LockTable table;
  LockTable::Owner owner;
  for (size_t i = 0; i < kLocks; ++i) {
    const int64_t before = HeapBytes();
    LockTable::Released released;
    ASSERT_EQ(
        table.Acquire(&owner, "a key that is not short " + std::to_string(i),
                      LockTable::Mode::kUpdate, LockTable::WaitPolicy::kNoWait, {}, &released),
        LockTable::Outcome::kGranted);
    ASSERT_LT(HeapBytes() - before, 16 << 10) << "lock " << i;
  }
  EXPECT_EQ(table.locked_keys(), kLocks);
  table.ReleaseAll(&owner, Version(), TxnId());
  EXPECT_EQ(table.locked_keys(), 0u);
}

}  // namespace
}  // namespace borealis::txn
