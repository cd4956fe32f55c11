// Statements without a round, on a writer whose stream is held back, with a real lock protocol.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>

#include "common/env/fiber.h"
#include "common/locks/arbiter.h"
#include "common/locks/client.h"
#include "writer-node/fake_storage/fake_storage.h"
#include "writer-node/txn/restart_scope.h"
#include "writer-node/txn/txn.h"

namespace borealis::txn {
namespace {

Bytes RowNamed(const std::string& name) {
  return wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(9), IndexId(1)) + name;
}

// Has a leader's arbiter of its own, which answers in the next task.
class LockingStorage final : public fake_storage::FakeStorage, private locks::LogView {
 public:
  LockingStorage(env::Loop& loop, fake_storage::FakeCluster* cluster)
      : FakeStorage(cluster, "lagging"),
        cluster_(cluster),
        client_(incarnation(), [this, &loop] { loop.Post([this] { Exchange(); }); }) {
    client_.Connect();
    env::FiberYield();
  }
  ~LockingStorage() override { env::FiberYield(); }

  locks::Client* lock_client() override { return &client_; }
  void NoteChange(const Bytes& key) { changed_[key] = version(); }
  void ForgetChanges() { changed_.clear(); }

 private:
  void Exchange() {
    while (const auto frame = client_.TakeFrame()) {
      arbiter_.OnFrame(*frame);
      for (const wire::LockFrame& answer : arbiter_.TakeFrames()) client_.OnFrame(answer);
    }
  }

  Version version() const override { return cluster_->version(); }
  uint32_t level() const override { return wire::kLevelMax; }
  std::vector<Incarnation> LiveWriters() const override { return {incarnation()}; }
  bool HasCommitted(const TxnId&) const override { return false; }
  std::optional<Change> ChangedBy(const wire::LockItem& item, Version base) override {
    if (changed_[item.key] <= base) return std::nullopt;
    return Change{Incarnation(), changed_[item.key]};
  }
  std::vector<locks::Session> AdvisoryBlockers(const locks::Session&) const override { return {}; }
  std::vector<wire::LockMessage> AdvisoryLocks() const override { return {}; }

  fake_storage::FakeCluster* const cluster_;
  std::map<Bytes, Version> changed_;
  locks::Arbiter arbiter_{this};
  locks::Client client_;
};

// The rows x and y were "old" when the stream stopped, and are "new" now.
struct LaggingWriter {
  explicit LaggingWriter(env::Loop& loop) : cluster(&loop), storage(loop, &cluster) {
    SetElsewhere("old");
    storage.HoldStream(true);
    SetElsewhere("new");
    TxnOptions options;
    options.isolation = Isolation::kReadCommitted;
    options.session = 1;
    options.waits = true;
    txn = manager.Begin(options);
  }

  void SetElsewhere(const std::string& value) {
    for (const Bytes& key : {RowNamed("x"), RowNamed("y")}) {
      wire::RequestBuilder request;
      request.AddPoint(AccessKind::kUpdate, wire::Op::kPut, key, value, cluster.version());
      ASSERT_TRUE(other.Commit(other.NextTxnId(), request, std::chrono::seconds(1)).ok());
      storage.NoteChange(key);
    }
  }

  std::string Read(const std::string& name) {
    return txn->MultiGet({RowNamed(name)})->at(0).value_or("<none>");
  }

  // Runs a statement as the executor does, and returns whether its shortcut has proven it.
  bool Run(const std::function<void()>& statement, bool confirms = false) {
    txn->BeginStatement({.shortcut = Shortcut::kLockedRows, .confirms = confirms});
    RestartScope scope(txn.get(), /*auto_commit=*/false);
    for (;; txn->RestartStatement()) {
      scope.BeginTurn();
      statement();
      if (scope.Settle().ok()) return *txn->EndShortcut();
    }
  }

  void Append(const std::string& name) {
    EXPECT_TRUE(txn->Put(RowNamed(name), Read(name) + "+", AccessKind::kNoKeyUpdate).ok());
  }

  fake_storage::FakeCluster cluster;
  fake_storage::FakeStorage other{&cluster, "other"};
  LockingStorage storage;
  buffer_pool::PassThrough reader{&storage};
  TxnManager manager{&storage, &reader};
  std::unique_ptr<Txn> txn;
};

TEST(Shortcut, AGrantBringsAWriteUpToDateWithoutARound) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    LaggingWriter w(loop);
    EXPECT_TRUE(w.Run([&] { w.Append("x"); }));
    w.txn->BeginStatement({.shortcut = Shortcut::kOwnRows});
    EXPECT_EQ(w.Read("x"), "new+");
    EXPECT_TRUE(*w.txn->EndShortcut());
    EXPECT_TRUE(w.txn->Commit().ok());
    EXPECT_EQ(w.storage.read_indexes(), 0U);
  });
}

TEST(Shortcut, RowsOfTwoTablesTakeOneRequest) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    LaggingWriter w(loop);
    const Bytes other = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(10), IndexId(1)) + "z";
    EXPECT_TRUE(w.Run([&] {
      w.Append("z");
      EXPECT_TRUE(w.txn->Lock(other, AccessKind::kKeyShare).ok());
    }));
    EXPECT_EQ(w.storage.lock_client()->requests_sent(), 1U);
  });
}

TEST(Shortcut, ReturnedRowsNeedOneRoundAndDoNotRestOnTheGrant) {
  for (const bool deposed : {false, true}) {
    fake_storage::RunInFiber([deposed](env::Loop& loop) {
      LaggingWriter w(loop);
      if (deposed) w.storage.ForgetChanges();
      EXPECT_TRUE(w.Run([&] { w.Append("x"); }, /*confirms=*/true));
      EXPECT_EQ(w.Read("x"), "new+");
      EXPECT_EQ(w.storage.read_indexes(), 1U);
    });
  }
}

TEST(Shortcut, ARowThatWasReadAndNotLockedIsNotProven) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    LaggingWriter w(loop);
    EXPECT_FALSE(w.Run(
        [&] { EXPECT_TRUE(w.txn->Put(RowNamed("z"), w.Read("y"), AccessKind::kUpdate).ok()); }));
    EXPECT_EQ(*w.txn->EnsureStrong(), Txn::StrongCheck::kRunAgain);
    EXPECT_EQ(w.Read("y"), "new");
  });
}

TEST(Shortcut, KeyShareProvesOnlyThatAKeyExists) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    LaggingWriter w(loop);
    EXPECT_TRUE(w.Run([&] { EXPECT_TRUE(w.txn->LockParentKeys({RowNamed("x")})->at(0)); }));
    EXPECT_FALSE(w.Run([&] { w.Read("x"); }));
    EXPECT_FALSE(w.Run([&] { EXPECT_FALSE(w.txn->LockParentKeys({RowNamed("z")})->at(0)); }));
  });
}

TEST(Shortcut, AScanIsNotProven) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    LaggingWriter w(loop);
    EXPECT_FALSE(w.Run([&] {
      w.Append("x");
      EXPECT_TRUE(w.txn->Scan({.start = RowNamed("x"), .end = RowNamed("z")}).ok());
    }));
  });
}

TEST(Shortcut, AQueryThatMeetsAStoredRowTakesARound) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    LaggingWriter w(loop);
    EXPECT_TRUE(w.Run([&] { w.Append("x"); }));
    w.SetElsewhere("newer");
    w.txn->BeginStatement({.shortcut = Shortcut::kOwnRows});
    EXPECT_EQ(w.Read("x"), "new+");
    EXPECT_EQ(w.Read("y"), "newer");
    EXPECT_EQ(w.storage.read_indexes(), 1U);
  });
}

TEST(Shortcut, TheFirstSnapshotOfRepeatableReadTakesARound) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    LaggingWriter w(loop);
    ASSERT_TRUE(w.txn->SetIsolation(Isolation::kRepeatableRead).ok());
    EXPECT_TRUE(w.Run([&] { EXPECT_EQ(w.Read("x"), "new"); }));
    EXPECT_EQ(w.storage.read_indexes(), 1U);
  });
}

}  // namespace
}  // namespace borealis::txn
