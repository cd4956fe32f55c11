// The pool against the fake members: through a Verifier, so every answer is compared with theirs.
#include "writer-node/buffer_pool/pool.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "common/wire/feed.h"
#include "common/wire/keys.h"
#include "writer-node/buffer_pool/verifier.h"
#include "writer-node/fake_storage/fake_storage.h"

namespace borealis::buffer_pool {
namespace {

using Writes = std::map<Bytes, std::optional<Bytes>>;

constexpr PageCache::Limits kSmallPages{
    .page_bytes = 512, .value_bytes_max = 200, .tail_bytes_max = 16u << 10, .leaf_size_max = 4};

Bytes Prefix(uint32_t index) {
  return wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(7), IndexId(index));
}

// Index 255 ends at a key that is shorter than a prefix, and its keys differ only after the heads.
Bytes Key(uint32_t index, uint32_t number) {
  Bytes key = Prefix(index) + Bytes(index == 255 ? 20 : 0, 'k');
  PutU32BE(&key, number / 2);
  if (number % 2 == 1) key.push_back('\0');
  return key;
}

ScanSpec All(uint32_t index) {
  return {Prefix(index), wire::PrefixEnd(Prefix(index)), false, 128};
}

// A storage whose stream can lose commits.
class LossyStorage final : public fake_storage::FakeStorage, storage_client::StreamObserver {
 public:
  enum class Loss { kNone, kGap, kSilentGap, kDeletes };
  explicit LossyStorage(fake_storage::FakeCluster* cluster) : FakeStorage(cluster, "w") {
    FakeStorage::AddObserver(this);
  }
  void AddObserver(StreamObserver* observer) override { observer_ = observer; }
  void RemoveObserver(StreamObserver*) override { observer_ = nullptr; }
  Status WaitForLocal(Version version, storage_client::Milliseconds) override {
    if (catch_up) HoldStream(false);
    return local_version() >= version ? Status::Ok() : Unavailable("behind");
  }
  Loss loss = Loss::kNone;
  bool catch_up = false;

 private:
  void OnApplied(const wire::StreamRequest& request) override {
    if (observer_ == nullptr || loss == Loss::kSilentGap) return;
    if (loss == Loss::kGap) return observer_->OnGap(request.version);
    wire::StreamRequest passed = request;
    std::erase_if(passed.accesses, [this](const wire::StreamAccess& access) {
      return loss == Loss::kDeletes && access.op == wire::Op::kDelete;
    });
    observer_->OnApplied(passed);
  }
  void OnAdvanced(Version up_to) override {
    if (observer_ != nullptr) observer_->OnAdvanced(up_to);
  }
  void OnGap(Version) override {}
  StreamObserver* observer_ = nullptr;
};

struct Rig {
  Rig(env::Loop& loop, const Pool::Options& options)
      : cluster(&loop), pool(loop, &storage, &metrics, options) {
    loader = env::Spawn(loop, "loader", [this] { pool.RunLoader(); });
  }
  ~Rig() {
    loader.Cancel();
    loader.Join();
  }

  void Commit(const Writes& writes, bool large = false) {
    wire::RequestBuilder request;
    for (const auto& [key, value] : writes) {
      request.AddPoint(wire::AccessKind::kUpdate, value ? wire::Op::kPut : wire::Op::kDelete, key,
                       value.value_or(""), cluster.version());
    }
    const TxnId txn{other, ++sequence};
    if (large) {
      request.SetPart({wire::Part::kChunk, txn.sequence, 0});
      cluster.Certify(request.Finish({other, ++sequence}, 0));
      request = {};
      request.SetPart({wire::Part::kFinal, 0, writes.size()});
    }
    ASSERT_EQ(cluster.Certify(request.Finish(txn, 0)).kind, wire::VerdictKind::kAccepted);
  }
  void Fill(uint32_t index, uint32_t from, uint32_t to, const std::optional<Bytes>& value) {
    Writes writes;
    for (uint32_t i = from; i < to; ++i) writes[Key(index, i)] = value;
    Commit(writes);
  }
  void Settle() {
    while (!pool.idle()) env::FiberYield();
  }
  // Returns the number of rows.
  size_t ScanAll(ScanSpec spec, Reader* reader) {
    size_t rows = 0;
    for (BorrowedPage page;; (spec.reverse ? spec.end : spec.start) = page.resume) {
      EXPECT_TRUE(reader->ScanBorrowed(cluster.version(), spec, &page).ok());
      rows += page.rows.size();
      Settle();
      if (!page.more) return rows;
    }
  }
  void Get(const Bytes& key) {
    EXPECT_TRUE(pool.Get(cluster.version(), key).ok());
    Settle();
  }
  bool HoldsAll(uint32_t index) const {
    return pool.ResidencyOf(All(index).start, All(index).end).complete;
  }
  double Count(const std::string& name) const {
    return metrics.Values("borealis_writer_buffer_pool_" + name + "_total").at(0);
  }

  fake_storage::FakeCluster cluster;
  LossyStorage storage{&cluster};
  obs::Registry metrics;
  obs::LogSink sink{env::SystemClock(), [](obs::Level, std::string_view) {}};
  Pool pool;
  Verifier verified{&pool, &storage, &metrics, obs::Logger(&sink, "test")};
  const Incarnation other = cluster.Allocate();
  uint64_t sequence = 0;
  env::FiberHandle loader;
};

void WithPool(const Pool::Options& options, const std::function<void(Rig&)>& body) {
  fake_storage::RunInFiber([&](env::Loop& loop) {
    Rig rig(loop, options);
    body(rig);
  });
}

// Random commits, reads and faults. Commits also happen in the middle of the members' reads.
class RandomHistory {
 public:
  RandomHistory(Rig* rig, uint32_t seed) : rig_(*rig), random_(seed) {}

  void Run(int steps) {
    rig_.storage.AnswerPiecemeal(40);
    rig_.storage.BeforeReads([this] { Below(4) == 0 ? Write() : void(); });
    for (int step = 0; step < steps; ++step) {
      const uint32_t what = Below(100);
      what < 30 ? Write() : what < 60 ? ReadKeys() : what < 92 ? ReadRange() : Disturb();
      ASSERT_LE(rig_.pool.bytes(), rig_.pool.bytes_max());
    }
    rig_.Settle();
    rig_.storage.BeforeReads(nullptr);
  }

 private:
  static constexpr uint32_t kKeys = 200;
  uint32_t Below(uint32_t limit) { return static_cast<uint32_t>(random_() % limit); }
  uint32_t AnyIndex() { return 254 + Below(3); }
  Version AnyVersion() {
    const uint64_t newest = rig_.cluster.version().value();
    return Version(newest - std::min<uint64_t>(newest, Below(3) == 0 ? Below(30) : 0));
  }

  void Write() {
    Writes writes;
    const uint32_t index = AnyIndex();
    const uint32_t first = Below(3) == 0 ? 7 : Below(kKeys);
    const bool deletes = Below(4) == 0;
    for (uint32_t i = Below(20) == 0 ? Below(60) : Below(3); i != UINT32_MAX; --i) {
      const size_t bytes = Below(200) == 0 ? 201 : Below(40);
      writes[Key(index, (first + i) % kKeys)] =
          deletes ? std::nullopt : std::optional(Bytes(bytes, static_cast<char>(Below(256))));
    }
    rig_.Commit(writes, /*large=*/Below(40) == 0);
  }

  void ReadKeys() {
    std::vector<Bytes> keys(1 + Below(4));
    for (Bytes& key : keys) key = Key(AnyIndex(), Below(kKeys));
    const Status status = keys.size() == 1 ? rig_.verified.Get(AnyVersion(), keys[0]).status()
                                           : rig_.verified.MultiGet(AnyVersion(), keys).status();
    EXPECT_TRUE(status.ok() || status.code() == Code::kInternal);
  }

  void ReadRange() {
    // What was borrowed has survived all changes since.
    for (size_t i = 0; i < borrowed_.rows.size(); ++i) {
      ASSERT_EQ(borrowed_.rows[i].value, copied_.rows[i].value);
    }
    const uint32_t index = AnyIndex();
    ScanSpec spec = All(index);
    const uint32_t first = Below(kKeys);
    if (Below(5) > 0) spec.start = Key(index, first);
    if (Below(5) > 0) spec.end = Key(index, first + Below(60));
    spec.reverse = Below(2) == 0;
    spec.rows_max = Below(3) == 0 ? 0 : 1 + Below(30);
    const bool ok = rig_.verified.ScanBorrowed(AnyVersion(), spec, &borrowed_).ok();
    copied_ = borrowed_.Copy();
    if (spec.rows_max != 0) {
      EXPECT_LE(borrowed_.rows.size(), spec.rows_max);
    }
    if (ok && borrowed_.more) {
      EXPECT_NE(borrowed_.resume, spec.reverse ? spec.end : spec.start) << "no progress";
    }
  }

  void Disturb() {
    const uint32_t what = Below(60);
    if (what < 35) return rig_.pool.Maintain(AnyVersion());
    if (what < 55) {
      rig_.storage.catch_up = Below(2) == 0;
      return rig_.storage.HoldStream(Below(4) == 0);
    }
    if (what < 58) {
      rig_.pool.SetCapacity(rig_.pool.bytes() / 2);
      return rig_.pool.SetCapacity(SIZE_MAX);
    }
    using Loss = LossyStorage::Loss;
    const Loss before =
        std::exchange(rig_.storage.loss, what == 58 ? Loss::kGap : Loss::kSilentGap);
    Write();
    rig_.storage.loss = before;
  }

  Rig& rig_;
  std::mt19937 random_;
  BorrowedPage borrowed_;
  ScanPage copied_;
};

TEST(Pool, AnswersAsTheMembersDoInRandomHistories) {
  for (uint32_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    const size_t bytes = seed == 1 ? 12u << 10 : 1u << 20;
    WithPool({.bytes_max = bytes, .limits = kSmallPages}, [&](Rig& rig) {
      RandomHistory(&rig, seed).Run(2500);
      EXPECT_EQ(rig.Count("mismatches"), 0);
      EXPECT_GT(rig.Count("hits"), seed == 1 ? 50 : 500);
    });
  }
}

TEST(Pool, RandomHistoriesCatchPlantedBugs) {
  for (const bool large : {true, false}) {
    WithPool({.bytes_max = 1u << 20, .limits = kSmallPages, .ignore_large_transactions = large},
             [&](Rig& rig) {
               if (!large) rig.storage.loss = LossyStorage::Loss::kDeletes;
               RandomHistory(&rig, 1).Run(1000);
               EXPECT_GT(rig.Count("mismatches"), 0) << large;
             });
  }
}

TEST(Pool, ServesPointsRangesAndAbsenceWithoutAMember) {
  WithPool({.bytes_max = 1u << 20, .limits = kSmallPages}, [](Rig& rig) {
    rig.Fill(1, 0, 300, "old");
    rig.ScanAll(All(1), &rig.pool);
    const Version before = rig.cluster.version();
    rig.Commit({{Key(1, 5), "new"}, {Key(1, 6), std::nullopt}});
    rig.storage.SetUnavailable(true);
    EXPECT_EQ(*rig.pool.Get(before, Key(1, 5)), "old");
    EXPECT_EQ(*rig.pool.Get(before.Next(), Key(1, 5)), "new");
    EXPECT_EQ(*rig.pool.Get(before.Next(), Key(1, 6)), std::nullopt);
    EXPECT_EQ(*rig.pool.Get(before, Key(1, 999)), std::nullopt);
    ScanSpec backward = All(1);
    backward.reverse = true;
    EXPECT_EQ(rig.ScanAll(backward, &rig.pool), 299u);
    EXPECT_EQ(rig.pool.Get(before.Prev(), Key(1, 5)).code(), Code::kUnavailable);
  });
}

TEST(Pool, LeavesTheFeedAndTheCatalogToTheMembers) {
  EXPECT_FALSE(IsPoolable(wire::FeedHeadKey(wire::kFirstLsn)));
  EXPECT_FALSE(IsPoolable(wire::MakeKeyPrefix(wire::Keyspace::kSystem, TableId(3), IndexId(1))));
  EXPECT_FALSE(IsPoolable(Prefix(1), Key(2, 0)));
  EXPECT_FALSE(IsPoolable(Prefix(1), ""));
}

TEST(Pool, ABigScanEvictsNothingButARepeatedOneThatFitsGetsIn) {
  WithPool({.bytes_max = 160u << 10}, [](Rig& rig) {
    const Bytes value(1000, 'v');
    rig.Fill(1, 0, 20, value);
    rig.Fill(2, 0, 1600, value);
    rig.Fill(3, 0, 100, value);
    rig.ScanAll(All(1), &rig.pool);
    for (int pass = 0; pass < 3; ++pass) rig.ScanAll(All(2), &rig.pool);
    EXPECT_EQ(rig.Count("evictions"), 0);
    EXPECT_TRUE(rig.HoldsAll(1));
    rig.ScanAll(All(3), &rig.pool);
    EXPECT_FALSE(rig.HoldsAll(3));
    for (int pass = 0; pass < 4; ++pass) rig.ScanAll(All(3), &rig.pool);
    EXPECT_TRUE(rig.HoldsAll(3));
  });
}

TEST(Pool, EvenMissesLoadFewPagesAndHotKeysGetIn) {
  WithPool({.bytes_max = 64u << 10, .limits = kSmallPages}, [](Rig& rig) {
    constexpr uint32_t kRows = 8000;
    rig.storage.AnswerPiecemeal(12);  // the fake ignores bytes_max
    rig.Fill(1, 0, kRows, Bytes(20, 'v'));
    std::mt19937 random(1);
    const auto read = [&](int count, uint32_t first, uint32_t keys) {
      for (int i = 0; i < count; ++i) rig.Get(Key(1, first + random() % keys));
    };
    read(500, 0, kRows);
    const double loads = rig.Count("loads");
    read(3000, 0, kRows);
    EXPECT_LT(rig.Count("loads") - loads, 30);
    read(3000, 4000, 60);
    const double misses = rig.Count("misses");
    read(200, 4000, 60);
    EXPECT_LT(rig.Count("misses") - misses, 20);
  });
}

TEST(Pool, AQueueLeavesNoPagesBehind) {
  WithPool({.bytes_max = 1u << 20, .limits = {.page_bytes = 512, .tail_bytes_max = 0}},
           [](Rig& rig) {
             rig.Get(Key(1, 0));
             for (uint32_t first = 0; first < 2000; first += 50) {
               rig.Fill(1, first, first + 50, Bytes(40, 'j'));
               rig.pool.Maintain(rig.cluster.version());
               rig.Fill(1, first, first + 50, std::nullopt);
               rig.pool.Maintain(rig.cluster.version());
             }
             EXPECT_TRUE(rig.HoldsAll(1));
             EXPECT_LT(rig.pool.bytes(), 2000u);
           });
}

}  // namespace
}  // namespace borealis::buffer_pool
