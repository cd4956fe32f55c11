// Every call that RocksDB makes to its file system, while a store is opened, written, flushed,
// compacted, trimmed and copied, fails once or is the last before a power cut. What the store then
// opens with is one moment, not before the last flush that was acknowledged, and all of it.
#include <gtest/gtest.h>

#include <atomic>
#include <vector>

#include "common/env/thread.h"
#include "storage-node/mvcc/rocks_store.h"
#include "storage-node/mvcc/rocks_test_util.h"

namespace borealis::mvcc {
namespace {

using testing::FileOp;
using testing::SimFileSystem;

enum class Fault : uint8_t { kCallFails, kDiskFailsForAWhile, kPowerCut };

// Version v, written by entry v, puts v into key v % 7, and every fifth deletes it.
Bytes KeyOf(uint64_t v) {
  return "key" + std::to_string(v % 7);
}
// One in 31 is long enough to be ingested.
Bytes ValueOf(uint64_t v) {
  return std::to_string(v) + Bytes(v % 31 == 17 ? 2000 : 600, 'x');
}
bool Deletes(uint64_t v) {
  return v % 5 == 0;
}

class Run {
 public:
  explicit Run(SimFileSystem* files) : files_(files), env_(files) {}

  Result<std::unique_ptr<Store>> Open() {
    Options options;
    options.directory = "/store";
    options.files = files_;
    options.write_buffer_bytes = 64 << 10;
    options.block_cache_bytes = 1 << 20;
    options.ingest_bytes_min = 2000;
    return OpenRocksStoreOn(&env_, options);
  }

  // What a member does, until something fails. Never tries again.
  Status Write(Store* store) {
    const uint64_t begin = store->applied().index.value();
    for (uint64_t v = begin + 1; v <= begin + 30; ++v) {
      RETURN_IF_ERROR(Apply(store, v));
      if (v % 13 == 0) RETURN_IF_ERROR(Flush(store));
    }
    RETURN_IF_ERROR(store->TrimVerdicts(LogIndex(begin + 20)));
    RETURN_IF_ERROR(Flush(store));
    const auto copy = store->MakeCheckpoint("/copy" + std::to_string(begin));
    RETURN_IF_ERROR(copy.status());
    RETURN_IF_ERROR(store->Compact());
    RETURN_IF_ERROR(Apply(store, begin + 31));
    return Flush(store);
  }

  // The store is as after one of the entries, and not before the last flush.
  void Check(Store* store) {
    const ApplyState state = store->applied();
    const uint64_t now = state.version.value();
    ASSERT_EQ(state.index.value(), now);
    ASSERT_GE(now, flushed_);
    ASSERT_LE(now, written_);
    ASSERT_EQ(state.verdict_hash, now * 7);
    for (uint64_t v = now > 7 ? now - 6 : 1; v <= now; ++v) {
      const auto value = store->Get(KeyOf(v), Version(now));
      ASSERT_TRUE(value.ok()) << value.status().ToString();
      ASSERT_EQ(*value, Deletes(v) ? std::nullopt : std::optional<Bytes>(ValueOf(v))) << v;
      const auto verdict = store->VerdictsOf(LogIndex(v));
      ASSERT_TRUE(verdict.ok()) << v << ": " << verdict.status().ToString();
      ASSERT_EQ(*verdict, std::to_string(v));
    }
    const auto all = store->Scan({"", "", false, Version(now), 100, 1 << 20});
    ASSERT_TRUE(all.ok()) << all.status().ToString();
    written_ = now;
  }
  uint64_t flushed() const { return flushed_; }

 private:
  Status Apply(Store* store, uint64_t v) {
    ApplyBatch batch;
    const Bytes key = KeyOf(v), value = Deletes(v) ? Bytes() : ValueOf(v);
    const Bytes verdict = std::to_string(v);
    batch.mutations = {{key, value, Version(v), Deletes(v)}};
    batch.verdicts = {{LogIndex(v), verdict}};
    batch.applied_index = LogIndex(v);
    batch.applied_version = Version(v);
    batch.horizon = Version(v > 10 ? v - 10 : 0);
    batch.verdict_hash = v * 7;
    written_ = v;
    return store->Apply(batch);
  }
  Status Flush(Store* store) {
    const uint64_t now = store->applied().index.value();
    RETURN_IF_ERROR(store->Flush());
    flushed_ = now;
    return Status::Ok();
  }

  SimFileSystem* const files_;
  test::SimRocksEnv env_;
  uint64_t written_ = 0;
  uint64_t flushed_ = 0;  // acknowledged
};

// False when the run had no nth call.
bool RunWithFault(Fault fault, uint64_t nth) {
  SimFileSystem files;
  Run run(&files);
  std::atomic<uint64_t> calls{0};
  files.SetFaultHook([&](FileOp, const std::string&) {
    const uint64_t call = ++calls;
    const bool fails = fault == Fault::kCallFails ? call == nth : call >= nth;
    if (!fails) return Status::Ok();
    return nth % 2 == 0 ? IoError("injected") : ResourceExhausted("injected");
  });
  {
    auto store = run.Open();
    if (store.ok()) (void)run.Write(store->get()).ok();
  }
  const bool reached = calls >= nth;
  files.SetFaultHook(nullptr);
  if (fault == Fault::kDiskFailsForAWhile) {
    // The next process sees in the page cache what a failed sync did not write.
    auto store = run.Open();
    EXPECT_TRUE(store.ok()) << store.status().ToString();
    if (!store.ok()) return false;
    run.Check(store->get());
  }
  testing::CrashOptions crash;
  crash.in_order = true;
  if (nth % 2 == 0) crash.keep_unsynced_seed = nth * 7919;  // a part of what was not synced
  files.Crash(crash);
  // It goes on, and its power goes once more.
  for (int life = 0; life < 2; ++life) {
    auto store = run.Open();
    EXPECT_TRUE(store.ok()) << store.status().ToString();
    if (!store.ok()) return false;
    run.Check(store->get());
    if (::testing::Test::HasFailure()) return false;
    const Status written = life == 0 ? run.Write(store->get()) : Status::Ok();
    EXPECT_TRUE(written.ok()) << written.ToString();
    store->reset();
    files.Crash(crash);
  }
  EXPECT_GE(run.flushed(), 31u);
  return reached;
}

// Several at once: a run mostly waits for RocksDB's threads.
void AtEachCall(Fault fault) {
  std::atomic<uint64_t> next{1}, end{100000};
  {
    std::vector<env::Thread> workers;
    for (int i = 0; i < 8; ++i) {
      workers.emplace_back("crash", [&] {
        for (uint64_t nth = next++; nth < end; nth = next++) {
          SCOPED_TRACE("call " + std::to_string(nth));
          if (RunWithFault(fault, nth)) continue;
          for (uint64_t e = end; nth < e && !end.compare_exchange_weak(e, nth);) {
          }
        }
      });
    }
    for (env::Thread& worker : workers) worker.Join();
  }
  EXPECT_GT(end, 100u);
  EXPECT_LT(end, 100000u);
}

TEST(RocksCrash, EachCallFailsOnce) {
  AtEachCall(Fault::kCallFails);
}

TEST(RocksCrash, TheDiskFailsFromEachCallOnAndTheNextProcessLosesPower) {
  AtEachCall(Fault::kDiskFailsForAWhile);
}

TEST(RocksCrash, PowerCutAtEachCall) {
  AtEachCall(Fault::kPowerCut);
}

}  // namespace
}  // namespace borealis::mvcc
