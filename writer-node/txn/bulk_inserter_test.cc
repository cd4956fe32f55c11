#include "writer-node/txn/bulk_inserter.h"

#include <gtest/gtest.h>

#include <deque>
#include <vector>

#include "writer-node/fake_storage/fake_storage.h"
#include "writer-node/txn/txn.h"

namespace borealis::txn {
namespace {

Bytes BulkKey(int n) {
  Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(9), IndexId(1));
  PutU32BE(&key, static_cast<uint32_t>(n));
  return key;
}

struct BulkWriter {
  BulkWriter(fake_storage::FakeCluster* cluster, const std::string& name)
      : storage(cluster, name), reader(&storage), manager(&storage, &reader) {}
  std::unique_ptr<Txn> Begin() {
    auto txn = manager.Begin({});
    txn->BeginStatement();
    EXPECT_TRUE(txn->EnsureSnapshot().ok());
    return txn;
  }
  void Set(int n) {
    auto txn = Begin();
    EXPECT_TRUE(txn->Put(BulkKey(n), "stored", AccessKind::kUpdate).ok());
    EXPECT_TRUE(txn->Commit().ok());
  }
  fake_storage::FakeStorage storage;
  buffer_pool::PassThrough reader;
  TxnManager manager;
};

bool InsertKeys(BulkInserter* inserter, const std::vector<int>& numbers) {
  std::deque<Bytes> keys;
  BulkInserter::Batch batch;
  for (const int n : numbers) batch.unique.push_back({keys.emplace_back(BulkKey(n)), "new"});
  return inserter->TryInsert(&batch).value();
}

TEST(BulkInserterTest, TakesOnlyKeysThatAreFree) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    fake_storage::FakeCluster cluster(&loop);
    BulkWriter writer(&cluster, "w-0");
    writer.Set(100);
    auto txn = writer.Begin();
    BulkInserter inserter(txn.get());
    EXPECT_TRUE(InsertKeys(&inserter, {10, 12, 11}));
    EXPECT_TRUE(InsertKeys(&inserter, {20, 21}));
    EXPECT_FALSE(InsertKeys(&inserter, {21, 22})) << "the last key of the batch before";
    EXPECT_FALSE(InsertKeys(&inserter, {30, 31, 30})) << "twice in one batch";
    EXPECT_FALSE(InsertKeys(&inserter, {99, 100})) << "the end of the free range";
    EXPECT_TRUE(InsertKeys(&inserter, {1, 15, 101})) << "free keys around taken ones";
    EXPECT_FALSE(InsertKeys(&inserter, {2, 15}));
    EXPECT_FALSE(txn->Get(BulkKey(22))->has_value()) << "a refused batch leaves nothing";
    EXPECT_TRUE(txn->Commit().ok());
    EXPECT_EQ(cluster.Dump().size(), 9u);
  });
}

TEST(BulkInserterTest, SeesWhatTheTransactionWritesBetweenBatches) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    fake_storage::FakeCluster cluster(&loop);
    BulkWriter writer(&cluster, "w-0");
    auto txn = writer.Begin();
    BulkInserter inserter(txn.get());
    EXPECT_TRUE(InsertKeys(&inserter, {1, 2}));
    EXPECT_TRUE(txn->Put(BulkKey(4), "mine", AccessKind::kUpdate).ok());
    EXPECT_FALSE(InsertKeys(&inserter, {3, 4}));
  });
}

TEST(BulkInserterTest, ItsKeysAreCertified) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    fake_storage::FakeCluster cluster(&loop);
    BulkWriter a(&cluster, "w-0"), b(&cluster, "w-1");
    auto txn = a.Begin();
    BulkInserter inserter(txn.get());
    b.Set(2);
    EXPECT_TRUE(InsertKeys(&inserter, {1, 2}));
    EXPECT_EQ(txn->Commit().code(), Code::kConflict);
  });
}

}  // namespace
}  // namespace borealis::txn
