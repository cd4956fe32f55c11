#include "storage-node/apply/state_machine.h"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <random>

#include "common/wire/log_entry.h"
#include "storage-node/apply/applier.h"
#include "storage-node/mvcc/memory_store.h"
#include "storage-node/mvcc/rocks_store.h"

namespace borealis::apply {
namespace {

using wire::AccessKind;
using wire::Op;
using wire::Verdict;
using wire::VerdictKind;

Bytes Key(int n) {
  return wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(1), IndexId(1)) + std::to_string(n);
}

Bytes Put(TxnId txn, int key, uint64_t base, const std::string& value, uint64_t acked = 0) {
  wire::RequestBuilder builder;
  builder.AddPoint(AccessKind::kUpdate, Op::kPut, Key(key), value, Version(base));
  return builder.Finish(txn, acked);
}

// A log of entries, decided as they come, with the verdicts that the store would hold.
class Log {
 public:
  Log() : machine_(certifier::Options{.window_keys_max = 50, .bucket_bits = 8}) {}

  Decided Add(const Bytes& payload) {
    auto owner = std::make_shared<const Bytes>(payload);
    auto decided = machine_.Decide(machine_.index().Next(), owner, *owner);
    EXPECT_TRUE(decided.ok()) << decided.status().ToString();
    payloads_.push_back(payload);
    stored_.push_back(decided->entry->stored_verdicts);
    return std::move(*decided);
  }
  std::vector<Verdict> Commit(const std::vector<Bytes>& requests) {
    wire::CommitBodyBuilder body;
    for (const Bytes& request : requests) body.Add(request);
    return Add(wire::EncodeEntry(wire::EntryType::kCommit, body.Take())).verdicts;
  }
  Verdict CommitOne(const Bytes& request) { return Commit({request}).at(0); }
  Incarnation Allocate(const std::string& name, uint64_t nonce, uint64_t rank = 0) {
    wire::IncarnationEntry entry;
    entry.nonce = nonce;
    entry.writer_name = name;
    entry.rank = rank;
    return Add(wire::EncodeIncarnation(entry)).allocated;
  }
  void Fence(Incarnation incarnation) {
    wire::IncarnationEntry entry;
    entry.action = wire::IncarnationEntry::Action::kFence;
    entry.target = incarnation;
    EXPECT_TRUE(Add(wire::EncodeIncarnation(entry)).fenced);
  }
  wire::LockState Lock(wire::LockEntry::Action action, TxnId id, uint64_t session,
                       const std::string& object) {
    return Add(wire::EncodeLock({action, wire::LockMode::kExclusive, id, 0, session, object})).lock;
  }
  Verdict Resolve(TxnId txn) { return Add(wire::EncodeResolve(txn)).verdicts.at(0); }

  StateMachine& machine() { return machine_; }
  const std::vector<Bytes>& payloads() const { return payloads_; }
  const std::vector<Bytes>& stored() const { return stored_; }

 private:
  StateMachine machine_;
  std::vector<Bytes> payloads_, stored_;
};

TEST(StateMachineTest, AResentRequestGetsItsFirstVerdict) {
  Log log;
  const Incarnation w1 = log.Allocate("w1", 11);
  const Incarnation w2 = log.Allocate("w2", 22);
  const Bytes first = Put({w1, 1}, 1, 0, "a");
  EXPECT_EQ(log.CommitOne(first).version, Version(1));
  const Bytes loser = Put({w2, 1}, 1, 0, "b");
  const Verdict lost = log.CommitOne(loser);
  EXPECT_EQ(lost.kind, VerdictKind::kConflict);
  EXPECT_EQ(lost.winner, (TxnId{w1, 1}));
  EXPECT_EQ(lost.winner_kind, AccessKind::kUpdate);
  EXPECT_EQ(log.CommitOne(Put({w1, 2}, 1, 1, "c")).version, Version(2));
  // Twice in one batch, and again later: no new version, the same answers.
  const auto again = log.Commit({first, first, loser});
  EXPECT_EQ(again[0].version, Version(1));
  EXPECT_EQ(again[1].version, Version(1));
  EXPECT_EQ(again[2], lost);
  EXPECT_EQ(log.machine().version(), Version(2));
}

TEST(StateMachineTest, BelowTheWatermarkNothingIsEvaluated) {
  Log log;
  const Incarnation w = log.Allocate("w", 1);
  EXPECT_EQ(log.CommitOne(Put({w, 1}, 1, 0, "a")).kind, VerdictKind::kAccepted);
  EXPECT_EQ(log.CommitOne(Put({w, 3}, 2, 0, "b", 2)).kind, VerdictKind::kAccepted);
  EXPECT_EQ(log.CommitOne(Put({w, 1}, 1, 0, "a")).kind, VerdictKind::kStale);
  EXPECT_EQ(log.CommitOne(Put({w, 2}, 5, 0, "a")).kind, VerdictKind::kStale);
  EXPECT_EQ(log.CommitOne(Put({w, 3}, 2, 0, "b", 2)).version, Version(2));
  EXPECT_EQ(log.CommitOne(Put({w, 4}, 3, 2, "b", 3)).version, Version(3));
  EXPECT_EQ(log.CommitOne(Put({w, 4}, 3, 2, "b", 3)).version, Version(3));
  EXPECT_EQ(log.CommitOne(Put({w, 5}, 4, 3, "b", 5)).kind, VerdictKind::kMalformed)
      << "a watermark that covers the request itself";
  EXPECT_EQ(log.machine().verdict_table().kept(), 1u);
}

// A long transaction ends, and a million verdicts may go: not in one entry. It shows in memory
// alone.
TEST(StateMachineTest, ManyVerdictsAreFreedInSlices) {
  constexpr uint64_t kCount = 5000;
  VerdictTable table, stepwise;
  const Incarnation w = table.Allocate("w", 1);
  stepwise.Allocate("w", 1);
  const auto keep = [&](uint64_t sequence) {
    Verdict verdict;
    verdict.txn = {w, sequence};
    verdict.kind = VerdictKind::kAborted;
    table.Keep(verdict);
    stepwise.Keep(verdict);
  };
  for (uint64_t i = 1; i <= kCount; ++i) {
    keep(i);
    if (i < kCount) stepwise.RaiseWatermark(w, i);
  }
  table.RaiseWatermark(w, kCount - 1);
  EXPECT_GT(table.kept(), kCount - 1000);
  EXPECT_EQ(stepwise.kept(), 1u);
  const auto saved = [](const VerdictTable& t) {
    Bytes out;
    t.Save(&out);
    return out;
  };
  for (uint64_t i = kCount + 1; table.kept() > 1 && i < 2 * kCount; ++i) {
    ASSERT_EQ(saved(table), saved(stepwise)) << i;
    ASSERT_EQ(table.HighestSeen(w), i - 1);
    for (const uint64_t old : {uint64_t{1}, kCount / 2, kCount - 1, i - 2}) {
      ASSERT_EQ(table.Lookup({w, old})->kind, VerdictKind::kStale) << old;
    }
    keep(i);
    table.RaiseWatermark(w, i - 1);
    stepwise.RaiseWatermark(w, i - 1);
  }
  EXPECT_EQ(table.kept(), 1u);
  table.RaiseWatermark(w, 3 * kCount);
  EXPECT_EQ(table.HighestSeen(w), 3 * kCount);
  EXPECT_EQ(table.kept(), 0u);
}

TEST(StateMachineTest, FencedAndUnknownWritersAreRefused) {
  Log log;
  const Incarnation w = log.Allocate("w", 1);
  EXPECT_EQ(log.Allocate("w", 1), w);
  EXPECT_EQ(log.CommitOne(Put({w, 1}, 1, 0, "a")).kind, VerdictKind::kAccepted);
  EXPECT_EQ(log.CommitOne(Put({Incarnation(9), 1}, 1, 0, "a")).kind, VerdictKind::kFenced);
  log.Fence(w);
  EXPECT_EQ(log.CommitOne(Put({w, 2}, 2, 1, "a")).kind, VerdictKind::kFenced);
  EXPECT_EQ(log.CommitOne(Put({w, 1}, 1, 0, "a")).version, Version(1)) << "its first verdict";
  EXPECT_EQ(log.Resolve({w, 7}).kind, VerdictKind::kFenced);
  EXPECT_NE(log.Allocate("w", 1), w);
  EXPECT_EQ(log.machine().version(), Version(1));
}

// Its pod was made anew elsewhere, and the old process still runs behind a cut.
TEST(StateMachineTest, AProcessOfLowerRankDoesNotTakeTheNameOfOneThatLives) {
  Log log;
  const Incarnation old = log.Allocate("w", 1, 5);
  const Incarnation fresh = log.Allocate("w", 2, 6);
  EXPECT_EQ(log.CommitOne(Put({old, 1}, 1, 0, "a")).kind, VerdictKind::kFenced);
  EXPECT_FALSE(log.Allocate("w", 3, 5));
  EXPECT_FALSE(log.Allocate("w", 4)) << "one without a rank";
  EXPECT_TRUE(log.Allocate("v", 5, 1)) << "another name";
  EXPECT_EQ(log.CommitOne(Put({fresh, 1}, 1, 0, "a")).kind, VerdictKind::kAccepted);
  const Incarnation again = log.Allocate("w", 6, 6);
  EXPECT_EQ(log.CommitOne(Put({fresh, 2}, 2, 0, "b")).kind, VerdictKind::kFenced);
  // Nobody is kept waiting for one that is gone.
  log.Fence(again);
  const Incarnation last = log.Allocate("w", 7, 5);
  EXPECT_EQ(log.CommitOne(Put({last, 1}, 2, 0, "b")).kind, VerdictKind::kAccepted);
}

TEST(StateMachineTest, RanksAreSavedWhereThereAreSome) {
  const auto saved = [](const VerdictTable& table) {
    Bytes out;
    table.Save(&out);
    return out;
  };
  VerdictTable plain, ranked, loaded;
  plain.Allocate("v", 1);
  plain.Allocate("w", 2);
  ranked.Allocate("v", 1);
  ranked.Allocate("w", 2, 9);
  EXPECT_EQ(saved(ranked).substr(0, saved(plain).size()), saved(plain)) << "as it always was";
  ASSERT_TRUE(loaded.Load(saved(ranked)).ok());
  EXPECT_EQ(saved(loaded), saved(ranked));
  EXPECT_FALSE(loaded.Allocate("w", 3, 8));
  EXPECT_TRUE(loaded.Allocate("v", 3));
  VerdictTable damaged;
  EXPECT_FALSE(damaged.Load(saved(ranked) + "x").ok());
}

TEST(StateMachineTest, ResolveDecidesWhatIsNotDecided) {
  Log log;
  const Incarnation w = log.Allocate("w", 1);
  EXPECT_EQ(log.Resolve({w, 1}).kind, VerdictKind::kAborted);
  EXPECT_EQ(log.CommitOne(Put({w, 1}, 1, 0, "a")).kind, VerdictKind::kAborted);
  EXPECT_EQ(log.CommitOne(Put({w, 2}, 1, 0, "a")).kind, VerdictKind::kAccepted);
  EXPECT_EQ(log.Resolve({w, 2}).kind, VerdictKind::kAccepted);
}

TEST(StateMachineTest, VerdictsOfFencedWritersAreForgottenByLogLength) {
  Log log;
  log.Add(wire::EncodeLimits({{{wire::LimitId::kFencedVerdictEntries, 5}}}));
  const Incarnation w = log.Allocate("w", 1);
  log.CommitOne(Put({w, 1}, 1, 0, "a"));
  log.Fence(w);
  EXPECT_EQ(log.CommitOne(Put({w, 1}, 1, 0, "a")).kind, VerdictKind::kAccepted);
  for (int i = 0; i < 6; ++i) log.Add(wire::EncodeNoop());
  // It was accepted once: kFenced would deny that.
  EXPECT_EQ(log.CommitOne(Put({w, 1}, 1, 0, "a")).kind, VerdictKind::kStale);
  EXPECT_EQ(log.Resolve({w, 1}).kind, VerdictKind::kStale);
  EXPECT_EQ(log.machine().verdict_table().kept(), 0u);
}

// docs/design/locks.md, "Exactly once": whatever arrives again, or too late, and in whatever order.
TEST(StateMachineTest, LocksAreTakenOnceAndNotAfterTheirRelease) {
  using enum wire::LockEntry::Action;
  using enum wire::LockState;
  Log log;
  const Incarnation a = log.Allocate("a", 1), b = log.Allocate("b", 1);
  EXPECT_EQ(log.Lock(kAcquire, {a, 1}, 1, "o"), kHeld);
  EXPECT_EQ(log.Lock(kAcquire, {b, 1}, 1, "o"), kWaits);
  EXPECT_EQ(log.Lock(kAcquire, {b, 1}, 1, "o"), kWaits) << "asked again";
  EXPECT_EQ(log.Lock(kTryAcquire, {b, 2}, 2, "o"), kNone);
  log.Lock(kRelease, {a, 1}, 0, "");
  EXPECT_EQ(log.Lock(kAcquire, {b, 1}, 1, "o"), kHeld) << "asked again after it was granted";
  log.Lock(kRelease, {b, 1}, 0, "");
  EXPECT_EQ(log.Lock(kAcquire, {b, 1}, 1, "o"), kNone) << "a copy that comes after the release";
  log.Lock(kRelease, {b, 9}, 0, "");
  EXPECT_EQ(log.Lock(kAcquire, {b, 9}, 1, "o"), kNone) << "overtaken by its release";
  EXPECT_EQ(log.Lock(kAcquire, {a, 2}, 1, "o"), kHeld);
  EXPECT_EQ(log.Lock(kAcquire, {b, 10}, 1, "o"), kWaits);
  // The writer a starts anew: what its life before held is free.
  EXPECT_NE(log.Allocate("a", 2), a);
  EXPECT_EQ(log.machine().locks().StateOf({b, 10}), certifier::LockState::kHeld);
  EXPECT_EQ(log.Lock(kAcquire, {a, 3}, 1, "p"), kFenced);
  EXPECT_EQ(log.CommitOne(Put({a, 4}, 1, 0, "v")).kind, VerdictKind::kFenced);
}

// A writer counts the id of a request that waits as answered: the watermark passes it.
TEST(StateMachineTest, ALockWaitsBelowTheWatermark) {
  using enum wire::LockEntry::Action;
  using enum wire::LockState;
  Log log;
  const Incarnation a = log.Allocate("a", 1), b = log.Allocate("b", 1);
  EXPECT_EQ(log.Lock(kAcquire, {a, 1}, 1, "o"), kHeld);
  EXPECT_EQ(log.Lock(kAcquire, {b, 1}, 1, "o"), kWaits);
  EXPECT_EQ(log.Lock(kAcquire, {b, 2}, 2, "o"), kWaits);
  EXPECT_EQ(log.Lock(kAcquire, {b, 3}, 3, "o"), kWaits);
  EXPECT_EQ(log.CommitOne(Put({b, 9}, 1, 0, "v", 8)).kind, VerdictKind::kAccepted);
  EXPECT_EQ(log.machine().verdict_table().kept(), 2u);  // of a: 1, of b: 9
  EXPECT_EQ(log.Lock(kAcquire, {b, 1}, 1, "o"), kWaits) << "asked again";
  log.Lock(kRelease, {b, 2}, 0, "");
  EXPECT_EQ(log.Lock(kAcquire, {b, 2}, 2, "o"), kNone) << "a copy that comes after the release";
  log.Lock(kRelease, {a, 1}, 0, "");
  EXPECT_EQ(log.Lock(kAcquire, {b, 1}, 1, "o"), kHeld) << "asked again after it was granted";
  // Not kNone, which its session would report as a deadlock.
  log.Fence(b);
  EXPECT_EQ(log.Lock(kAcquire, {b, 3}, 3, "o"), kFenced);
}

TEST(StateMachineTest, AFencedWriterIsToldSoWhereItWaited) {
  using enum wire::LockEntry::Action;
  using enum wire::LockState;
  Log log;
  const Incarnation a = log.Allocate("a", 1), b = log.Allocate("b", 1);
  EXPECT_EQ(log.Lock(kAcquire, {a, 1}, 1, "o"), kHeld);
  EXPECT_EQ(log.Lock(kAcquire, {b, 1}, 1, "o"), kWaits);
  log.Fence(b);
  EXPECT_EQ(log.Lock(kAcquire, {b, 1}, 1, "o"), kFenced);
}

TEST(StateMachineTest, StopsAtWhatItDoesNotKnow) {
  const auto decide = [](const Bytes& payload) {
    StateMachine machine{certifier::Options{}};
    auto owner = std::make_shared<const Bytes>(payload);
    const auto decided = machine.Decide(LogIndex(1), owner, *owner);
    return decided.ok() ? Code::kOk : decided.code();
  };
  EXPECT_EQ(decide(""), Code::kOk);
  EXPECT_EQ(decide(wire::EncodeNoop()), Code::kOk);
  EXPECT_EQ(decide(wire::EncodeLevel(1)), Code::kOk);
  EXPECT_EQ(decide(wire::EncodeLevel(kLevelMax + 1)), Code::kUnsupported);
  EXPECT_EQ(decide(wire::EncodeConfig({})), Code::kUnsupported);
  EXPECT_EQ(decide(wire::EncodeCommitChunk({})), Code::kUnsupported);
  EXPECT_EQ(decide(wire::EncodeCommitFinal({})), Code::kUnsupported);
  EXPECT_EQ(decide(wire::EncodeLock({})), Code::kCorruption);
  EXPECT_EQ(decide(wire::EncodeLimits({{{wire::LimitId::kWindowBytes, 1}}})), Code::kUnsupported);
  EXPECT_EQ(decide(Bytes("\x63\x01\x00\x00", 4)), Code::kUnsupported) << "type 99";
  EXPECT_EQ(decide(Bytes("\x01\x03\x00\x00", 4)), Code::kUnsupported) << "format 3";
  EXPECT_EQ(decide("xx"), Code::kCorruption);
  EXPECT_EQ(decide(wire::EncodeHorizon(Version(1))), Code::kCorruption);
}

TEST(StateMachineTest, MalformedRequestsAreAnsweredAndChangeNothing) {
  Log log;
  const Incarnation w = log.Allocate("w", 1);
  Bytes bad = Put({w, 1}, 1, 0, "a");
  bad.pop_back();
  const auto verdicts = log.Commit({bad, "x", Put({w, 2}, 1, 0, "a"), Put({w, 0}, 1, 1, "z")});
  EXPECT_EQ(verdicts[0].kind, VerdictKind::kMalformed);
  EXPECT_EQ(verdicts[0].txn, (TxnId{w, 1}));
  EXPECT_EQ(verdicts[1].kind, VerdictKind::kMalformed);
  EXPECT_EQ(verdicts[2].version, Version(1));
  EXPECT_EQ(verdicts[3].kind, VerdictKind::kMalformed);
  EXPECT_EQ(log.CommitOne(Put({w, 3}, 2, 77, "a")).kind, VerdictKind::kMalformed)
      << "a base above the version";
}

// A random history; then restarts at every prefix: what is rebuilt with the stored verdicts up to
// there goes on to decide the rest exactly as before.
TEST(StateMachineTest, ARestartAnywhereDecidesTheRestAlike) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    std::mt19937_64 random(seed);
    Log log;
    std::vector<Incarnation> writers = {log.Allocate("a", 1), log.Allocate("b", 2)};
    std::vector<Bytes> sent;
    uint64_t sequence = 0;
    for (int i = 0; i < 120; ++i) {
      const Incarnation w = writers[random() % writers.size()];
      const uint64_t now = log.machine().version().value();
      switch (random() % 8) {
        case 0:
          log.Resolve({w, 1 + random() % (sequence + 2)});
          break;
        case 1:
          if (random() % 5 == 0) {
            log.Fence(w);
            writers.push_back(log.Allocate("c", i));
          }
          break;
        default: {
          std::vector<Bytes> batch;
          for (uint64_t n = 0; n <= random() % 4; ++n) {
            if (!sent.empty() && random() % 4 == 0) {
              batch.push_back(sent[random() % sent.size()]);
              continue;
            }
            const uint64_t age = random() % 12;
            const uint64_t acked = random() % 6 == 0 && sequence > 20 ? sequence - 20 : 0;
            sent.push_back(Put({w, ++sequence}, static_cast<int>(random() % 30),
                               now > age ? now - age : 0, "v", acked));
            batch.push_back(sent.back());
          }
          log.Commit(batch);
        }
      }
    }
    const size_t entries = log.payloads().size();
    for (size_t cut = 0; cut <= entries; cut += 7) {
      StateMachine again(certifier::Options{.window_keys_max = 50, .bucket_bits = 8});
      for (size_t i = 0; i < entries; ++i) {
        const LogIndex index(i + 1);
        if (i < cut) {
          ASSERT_TRUE(again.Replay(index, log.payloads()[i], log.stored()[i]).ok());
          continue;
        }
        auto decided = again.Decide(index, nullptr, log.payloads()[i]);
        ASSERT_TRUE(decided.ok());
        ASSERT_EQ(decided->entry->stored_verdicts, log.stored()[i]) << "seed " << seed;
      }
      ASSERT_EQ(again.verdict_hash(), log.machine().verdict_hash()) << "seed " << seed;
      ASSERT_EQ(again.version(), log.machine().version());
      ASSERT_EQ(again.verdict_table().kept(), log.machine().verdict_table().kept());
    }
  }
}

TEST(StateMachineTest, ReplayRefusesVerdictsOfAnotherEntry) {
  Log log;
  const Incarnation w = log.Allocate("w", 1);
  log.CommitOne(Put({w, 1}, 1, 0, "a"));
  StateMachine again{certifier::Options{}};
  ASSERT_TRUE(again.Replay(LogIndex(1), log.payloads()[0], log.stored()[0]).ok());
  EXPECT_EQ(again.Replay(LogIndex(2), log.payloads()[1], "").code(), Code::kCorruption);
  StateMachine third{certifier::Options{}};
  ASSERT_TRUE(third.Replay(LogIndex(1), log.payloads()[0], log.stored()[0]).ok());
  EXPECT_EQ(third.Replay(LogIndex(2), log.payloads()[1], log.stored()[1] + "x").code(),
            Code::kCorruption);
}

TEST(ApplierTest, AppliesInOrderAndWakesReaders) {
  char name[] = "/tmp/borealis-apply-XXXXXX";
  ASSERT_NE(mkdtemp(name), nullptr);
  mvcc::Options options;
  options.directory = std::string(name) + "/store";
  options.cluster = *ClusterId::Parse("6f9619ff-8b86-4011-b42d-00c04fc964ff");
  {
    auto store = mvcc::OpenRocksStore(options);
    ASSERT_TRUE(store.ok());
    Log log;
    Applier applier(store->get(), {.on_applied = [](LogIndex, Version) {},
                                   .on_error = [](const Status& s) { FAIL() << s.ToString(); }});
    std::mutex mu;
    std::condition_variable woken;
    bool seen = false;
    EXPECT_NE(applier.WhenApplied(Version(50),
                                  [&] {
                                    const std::lock_guard lock(mu);
                                    seen = true;
                                    woken.notify_one();
                                  }),
              0u);
    bool never = false;
    const uint64_t handle = applier.WhenApplied(Version(60), [&] { never = true; });
    applier.Forget(handle);
    const Incarnation w = log.Allocate("w", 1);
    const auto enqueue = [&](const Bytes& request) {
      wire::CommitBodyBuilder body;
      body.Add(request);
      applier.Enqueue(log.Add(wire::EncodeEntry(wire::EntryType::kCommit, body.Take())).entry);
    };
    for (uint64_t i = 1; i <= 100; ++i) {
      enqueue(Put({w, i}, static_cast<int>(i % 10), i - 1, std::to_string(i)));
    }
    {
      std::unique_lock lock(mu);
      ASSERT_TRUE(woken.wait_for(lock, std::chrono::seconds(20), [&] { return seen; }));
    }
    EXPECT_EQ(*(*store)->Get(Key(0), Version(50)), "50");
    EXPECT_TRUE(applier.Stop().ok());
    EXPECT_FALSE(never);
    EXPECT_EQ(*(*store)->Get(Key(0), Version(100)), "100");
    EXPECT_EQ(*(*store)->Get(Key(3), Version(92)), "83");
    EXPECT_EQ((*store)->applied().verdict_hash, log.machine().verdict_hash());
    EXPECT_EQ(*(*store)->VerdictsOf(LogIndex(101)), log.stored().back());
  }
  std::filesystem::remove_all(name);
}

TEST(ApplierTest, GathersUntilAReaderWaits) {
  mvcc::MemoryDisk disk;
  auto store = disk.Open({});
  ASSERT_TRUE(store.ok());
  Log log;
  std::atomic<int> batches{0};
  Applier applier(store->get(), {.gather_time = std::chrono::hours(1),
                                 .idle_time = std::chrono::hours(1),
                                 .on_applied = [&](LogIndex, Version) { ++batches; },
                                 .on_error = [](const Status& s) { FAIL() << s.ToString(); }});
  const Incarnation w = log.Allocate("w", 1);
  for (uint64_t i = 1; i <= 3; ++i) {
    wire::CommitBodyBuilder body;
    body.Add(Put({w, i}, 1, i - 1, std::to_string(i)));
    applier.Enqueue(log.Add(wire::EncodeEntry(wire::EntryType::kCommit, body.Take())).entry);
  }
  std::promise<void> applied;
  const uint64_t waits = applier.WhenApplied(Version(2), [&] { applied.set_value(); });
  EXPECT_NE(waits, 0u);
  ASSERT_EQ(applied.get_future().wait_for(std::chrono::seconds(60)), std::future_status::ready);
  EXPECT_EQ(*(*store)->Get(Key(1), Version(3)), "3");
  EXPECT_TRUE(applier.Stop().ok());
  EXPECT_EQ(batches, 1);
}

TEST(ApplierTest, WithoutAThreadItsTasksComeOneAtATime) {
  mvcc::MemoryDisk disk;
  auto store = disk.Open({});
  ASSERT_TRUE(store.ok());
  Log log;
  std::vector<env::Task> tasks;
  LogIndex applied;
  Applier applier(store->get(),
                  {.batch_bytes_max = 1,
                   .on_applied = [&](LogIndex index, Version) { applied = index; },
                   .on_error = [](const Status& s) { FAIL() << s.ToString(); },
                   .post = [&](env::Task task) { tasks.push_back(std::move(task)); }});
  const Incarnation w = log.Allocate("w", 1);
  const auto enqueue = [&](uint64_t i) {
    wire::CommitBodyBuilder body;
    body.Add(Put({w, i}, 1, i - 1, std::to_string(i)));
    applier.Enqueue(log.Add(wire::EncodeEntry(wire::EntryType::kCommit, body.Take())).entry);
  };
  for (uint64_t i = 1; i <= 3; ++i) enqueue(i);
  for (uint64_t i = 1; i <= 2; ++i) {
    ASSERT_EQ(tasks.size(), 1u);
    env::Task task = std::move(tasks.back());
    tasks.clear();
    task();
    EXPECT_EQ(applied, LogIndex(i + 1));
  }
  EXPECT_TRUE(applier.Stop().ok());
  EXPECT_EQ(applied, LogIndex(4));
  EXPECT_EQ(disk.flushed().index, LogIndex(4));
  tasks[0]();  // does nothing any more
  EXPECT_EQ(*(*store)->Get(Key(1), Version(3)), "3");
}

}  // namespace
}  // namespace borealis::apply
