#include "common/locks/queues.h"

#include <gtest/gtest.h>

#include "common/locks/ranges.h"
#include "common/wire/keys.h"

namespace borealis::locks {
namespace {

constexpr TableId kTable{7};

Owner Txn(uint64_t session) {
  return {{Incarnation(1), session}, session};
}

LockItem RowLock(char row, LockKind kind = LockKind::kUpdate) {
  return {wire::MakeKeyPrefix(wire::Keyspace::kUser, kTable, IndexId(1)) + row, kind};
}

LockItem Range(char first, char last) {
  return {RangeKey(RowLock(first).key, RowLock(last).key), LockKind::kUpdate};
}

TEST(LockKinds, ConflictsAreSymmetric) {
  for (int a = 1; a <= 12; ++a) {
    for (int b = 1; b <= 12; ++b) {
      const auto first = static_cast<LockKind>(a);
      const auto second = static_cast<LockKind>(b);
      EXPECT_EQ((wire::ConflictingKinds(first) & wire::KindBit(second)) != 0,
                (wire::ConflictingKinds(second) & wire::KindBit(first)) != 0);
    }
  }
}

TEST(Queues, RangeStopsOthersAtItsKeysOnly) {
  Queues queues;
  queues.Hold(Txn(1), Range('c', 'f'));
  EXPECT_TRUE(queues.TryLock(Txn(1), RowLock('e')));
  EXPECT_TRUE(queues.TryLock(Txn(2), RowLock('g')));
  ASSERT_FALSE(queues.TryLock(Txn(2), RowLock('f')));
  queues.Enqueue(Txn(2), RowLock('f'));
  EXPECT_TRUE(queues.Serve().empty());
  queues.ReleaseAll(Txn(1));
  EXPECT_EQ(queues.Serve(), std::vector{Txn(2)});
  queues.ReleaseAll(Txn(2));
  EXPECT_TRUE(queues.empty());
}

TEST(Queues, WaiterKeepsWaitingWhenTheLockBecomesARange) {
  Queues queues;
  ASSERT_TRUE(queues.TryLock(Txn(1), RowLock('d')));
  queues.Enqueue(Txn(2), RowLock('d'));
  queues.Hold(Txn(1), Range('c', 'f'));
  queues.Release(Txn(1), RowLock('d'));
  EXPECT_TRUE(queues.Serve().empty());
}

TEST(Queues, OwnersOfRangesDoNotStopEachOther) {
  Queues queues;
  queues.Hold(Txn(1), Range('a', 'm'));
  queues.Hold(Txn(2), Range('b', 'c'));
  EXPECT_TRUE(queues.TryLock(Txn(2), RowLock('d')));
}

TEST(Queues, AwaitingHoldersIgnoresLaterOnesAndBlocksNobody) {
  Queues queues;
  const LockItem writing{wire::TableLockKey(kTable), LockKind::kRowExclusive};
  ASSERT_TRUE(queues.TryLock(Txn(1), writing));
  queues.AwaitHolders(Txn(2), {writing.key, LockKind::kTableShare});
  EXPECT_TRUE(queues.TryLock(Txn(3), writing));
  EXPECT_TRUE(queues.Serve().empty());
  queues.ReleaseAll(Txn(1));
  EXPECT_EQ(queues.Serve(), std::vector{Txn(2)});
}

}  // namespace
}  // namespace borealis::locks
