// Transactions whose write buffer and row locks do not fit in memory.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <vector>

#include "writer-node/fake_storage/fake_storage.h"
#include "writer-node/spill/workspace.h"
#include "writer-node/txn/txn.h"

namespace borealis::txn {
namespace {

Bytes SpilledKey(uint32_t n) {
  Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(9), IndexId(1));
  PutU32BE(&key, n);
  return key;
}

struct SpillingWriter {
  explicit SpillingWriter(env::Loop* loop) : cluster(loop) { manager.set_workspace(&workspace); }

  std::unique_ptr<Txn> Begin() {
    TxnOptions options;
    options.buffer_bytes = 4096;
    options.explicit_locks_max = 8;
    options.whole_bytes_max = 2000;
    auto txn = manager.Begin(options);
    txn->BeginStatement();
    return txn;
  }

  spill::Workspace workspace{{.directory = ::testing::TempDir()}};
  fake_storage::FakeCluster cluster;
  fake_storage::FakeStorage storage{&cluster, "w-0"};
  buffer_pool::PassThrough reader{&storage};
  TxnManager manager{&storage, &reader};
};

std::map<Bytes, Bytes> ScanSpilled(Txn* txn, bool reverse) {
  ScanSpec spec;
  spec.start = SpilledKey(0);
  spec.end = SpilledKey(1000);
  spec.reverse = reverse;
  spec.rows_max = 37;
  std::map<Bytes, Bytes> rows;
  for (;;) {
    const ScanPage page = *txn->Scan(spec);
    for (const KeyValue& row : page.rows) EXPECT_TRUE(rows.emplace(row.key, row.value).second);
    if (!page.more) return rows;
    (reverse ? spec.end : spec.start) = page.resume;
  }
}

TEST(SpilledTransaction, ReadsRollsBackAndCommitsLikeAMap) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    SpillingWriter writer(&loop);
    std::mt19937 random(3);
    std::map<Bytes, Bytes> model;
    for (int round = 0; round < 2; ++round) {
      auto txn = writer.Begin();
      std::vector<std::pair<Savepoint, std::map<Bytes, Bytes>>> savepoints;
      for (int step = 1; step <= 3000; ++step) {
        const Bytes key = SpilledKey(static_cast<uint32_t>(random() % 400));
        if (random() % 4 == 0) {
          model.erase(key);
          ASSERT_TRUE(txn->Delete(key, AccessKind::kUpdate).ok());
        } else {
          model[key] = Bytes(random() % 400, static_cast<char>(step));
          ASSERT_TRUE(txn->Put(key, model[key], AccessKind::kUpdate).ok());
        }
        if (step % 300 == 0) savepoints.emplace_back(txn->SetSavepoint(), model);
        if (step % 1000 != 0) continue;
        savepoints.resize(1 + random() % savepoints.size());
        txn->RollbackTo(savepoints.back().first);
        model = savepoints.back().second;
        ASSERT_EQ(ScanSpilled(txn.get(), step % 2000 == 0), model);
      }
      EXPECT_GT(writer.workspace.file_bytes(), 0u);
      EXPECT_LE(writer.manager.locks().locked_keys(), 16u);
      ASSERT_TRUE(txn->Commit().ok());
      EXPECT_EQ(writer.workspace.file_bytes(), 0u);
      ASSERT_EQ(ScanSpilled(writer.Begin().get(), false), model);
    }
  });
}

TEST(SpilledTransaction, LocksOutsideTheLockTableStillBlock) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    SpillingWriter writer(&loop);
    auto large = writer.Begin();
    Savepoint half = 0;
    for (uint32_t i = 0; i < 200; ++i) {
      if (i == 100) half = large->SetSavepoint();
      ASSERT_TRUE(large->Put(SpilledKey(i), "v", AccessKind::kNoKeyUpdate).ok());
    }
    EXPECT_EQ(writer.manager.locks().locked_keys(), 8u);
    auto other = writer.Begin();
    const auto gets = [&](uint32_t n, AccessKind mode) {
      return *other->Lock(SpilledKey(n), mode, WaitPolicy::kSkipLocked);
    };
    EXPECT_FALSE(gets(50, AccessKind::kShare));
    EXPECT_TRUE(gets(50, AccessKind::kKeyShare));
    EXPECT_FALSE(gets(150, AccessKind::kUpdate));
    large->RollbackTo(half);
    EXPECT_TRUE(gets(150, AccessKind::kUpdate));
    EXPECT_FALSE(gets(99, AccessKind::kUpdate));
    large->Rollback();
    EXPECT_TRUE(gets(99, AccessKind::kUpdate));
  });
}

}  // namespace
}  // namespace borealis::txn
