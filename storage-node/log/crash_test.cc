// Every call of the file system, in a run that writes, replaces, rolls over, trims, begins anew
// after a snapshot and reopens,
// fails once or is the last before a power cut. What Open then finds is compared with a model:
// everything acknowledged is there, at most the one write in flight beside it, nothing else.
#include <gtest/gtest.h>

#include "common/env/random.h"
#include "common/testing/sim_file.h"
#include "storage-node/log/log_test_util.h"

namespace borealis::log::test {
namespace {

using testing::CrashOptions;
using testing::FileOp;
using testing::SimFileSystem;

// What a log holds after some number of batches.
struct State {
  uint64_t base = 0;  // of the last ResetTo
  Term base_term;
  std::vector<raft::Entry> entries;  // from base + 1, trimmed ones included
  std::map<uint64_t, Bytes> configs;
  raft::HardState hard_state;

  void Apply(const Batch& batch) {
    if (batch.hard_state) hard_state = *batch.hard_state;
    if (batch.entries.empty()) return;
    const uint64_t first = batch.entries.front().index.value();
    entries.resize(first - base - 1);
    configs.erase(configs.lower_bound(first), configs.end());
    entries.insert(entries.end(), batch.entries.begin(), batch.entries.end());
    for (const raft::Entry& entry : batch.entries) {
      if (entry.type == raft::EntryType::kConfig) {
        configs[entry.index.value()] = entry.payload.view();
      }
    }
  }
  void Reset(uint64_t index, Term term, const StoredConfig& config) {
    *this = State{index, term, {}, {}, hard_state};
    if (!config.payload.empty()) configs[config.index.value()] = config.payload;
    hard_state.commit = std::max(hard_state.commit, LogIndex(index));
  }
  uint64_t last() const { return base + entries.size(); }
  const raft::Entry& At(uint64_t index) const { return entries.at(index - base - 1); }
  Term TermOf(uint64_t index) const { return index == base ? base_term : At(index).term; }
  StoredConfig ConfigAt(uint64_t index) const {
    auto it = configs.upper_bound(index);
    if (it == configs.begin()) return {};
    --it;
    return {LogIndex(it->first), it->second};
  }
};

class CrashRun {
 public:
  explicit CrashRun(uint64_t seed) : random_(seed) { states_.emplace_back(); }

  // Writes until `batches` are acknowledged or the first error. Some batches replace a suffix, as
  // after a change of leader; some only state a vote; some trim.
  void Write(Log* log, int batches) {
    for (int i = 0; i < batches; i++) {
      Batch batch = NextBatch();
      Attempt(batch);
      if (!log->WriteBatch(batch).ok()) return;
      acked_++;
      log->PrepareSpare();
      if (random_.Uniform(30) == 0 && !Reset(log)) return;
      if (random_.Uniform(4) != 0) continue;
      // As raft does it: only what is committed for sure is trimmed.
      uint64_t keep = std::min<uint64_t>(states_[acked_].last(), replaceable_from_ - 1);
      if (!log->TrimPrefix(LogIndex(keep)).ok()) return;
    }
  }

  // The log agrees with the state after the acknowledged batches, or after one more; that becomes
  // the state to go on from.
  ::testing::AssertionResult Check(Log* log) {
    for (size_t i = acked_; i < states_.size(); i++) {
      if (!Matches(*log, states_[i])) continue;
      State found = states_[i];
      states_.assign(1, found);
      acked_ = 0;
      return ::testing::AssertionSuccess();
    }
    return ::testing::AssertionFailure()
           << "the log ends at " << log->LastIndex() << ", acknowledged were "
           << states_[acked_].last() << " entries";
  }

  // A batch that was written but not acknowledged.
  void Attempt(const Batch& batch) {
    states_.resize(acked_ + 1);
    states_.push_back(states_[acked_]);
    states_.back().Apply(batch);
  }

  size_t entries() const { return states_[acked_].last(); }
  int resets() const { return resets_; }

 private:
  // As when a snapshot is installed: somewhere beyond what is committed, inside the log or outside.
  bool Reset(Log* log) {
    const State& now = states_[acked_];
    const uint64_t index = std::max(now.base, replaceable_from_ - 1) + random_.Uniform(40);
    StoredConfig config;
    if (random_.Uniform(3) != 0) {
      config = {LogIndex(index - random_.Uniform(std::min<uint64_t>(index, 5) + 1)), "config"};
    }
    states_.resize(acked_ + 1);
    states_.push_back(now);
    states_.back().Reset(index, Term(++term_), config);
    replaceable_from_ = index + 1;
    if (!log->ResetTo(LogIndex(index), Term(term_), config).ok()) return false;
    acked_++;
    resets_++;
    return true;
  }

  Batch NextBatch() {
    const State& now = states_[acked_];
    Batch batch;
    uint64_t dice = random_.Uniform(10);
    if (dice < 2) {
      term_++;
      batch.hard_state = raft::HardState{Term(term_), MemberId(random_.Uniform(3)), LogIndex(0)};
      if (dice == 0) return batch;
    }
    uint64_t next = now.last() + 1;
    replaceable_from_ = std::max({replaceable_from_, next > 20 ? next - 20 : 1, now.base + 1});
    if (dice < 3 && next > replaceable_from_) {
      term_++;
      next -= random_.Uniform(next - replaceable_from_);
    }
    uint64_t count = 1 + random_.Uniform(4);
    for (uint64_t i = 0; i < count; i++) {
      batch.entries.push_back(MakeEntry(term_, next + i, 10 + random_.Uniform(3000)));
      if (random_.Uniform(8) == 0) batch.entries.back().type = raft::EntryType::kConfig;
    }
    return batch;
  }

  static bool Matches(const Log& log, const State& state) {
    if (log.LastIndex().value() != state.last()) return false;
    const Recovered& found = log.recovered();
    if (found.hard_state != state.hard_state) return false;
    LogIndex at = log.FirstIndex();
    const uint64_t base = at.value() - 1;
    if (base < state.base || found.base_index.value() != base) return false;
    auto before = log.TermOf(at.Prev());
    if (!before.ok() || *before != state.TermOf(base) || found.base_term != *before) return false;
    if (found.base_config != state.ConfigAt(base)) return false;
    if (log.ConfigAt(log.LastIndex()) != state.ConfigAt(state.last())) return false;
    while (at <= log.LastIndex()) {
      auto entries = log.Entries(at, log.LastIndex().Next(), 1 << 20);
      if (!entries.ok()) return false;
      for (const raft::Entry& entry : *entries) {
        if (entry != state.At(at.value())) return false;
        at = at.Next();
      }
    }
    return true;
  }

  env::SeededRandom random_;
  uint64_t term_ = 1;
  uint64_t replaceable_from_ = 1;
  int resets_ = 0;
  size_t acked_ = 0;  // states_[acked_] is acknowledged, a later one was attempted
  std::vector<State> states_;
};

constexpr int kBatches = 90;

enum class Fault {
  kOneCallFails,        // EIO
  kOneCallHasNoSpace,   // ENOSPC
  kDiskFailsForAWhile,  // until the process has ended: it can't clean up, and the page cache stays
  kPowerCut,
};

// Faults at the nth call of any kind, counted over the whole life of the log. False when the run
// has no nth call any more.
bool RunWithFault(Fault fault, uint64_t nth, std::optional<uint64_t> keep_seed) {
  SimFileSystem fs;
  CrashRun run(nth % 5 + 1);
  uint64_t calls = 0;
  bool reached = false;
  bool checking = false;  // the test's own reads are not what is tested
  bool mended = false;
  fs.SetFaultHook([&](FileOp, const std::string&) {
    if (checking || mended) return Status::Ok();
    calls++;
    reached = reached || calls == nth;
    const bool lasts = fault == Fault::kPowerCut || fault == Fault::kDiskFailsForAWhile;
    if (lasts ? calls < nth : calls != nth) return Status::Ok();
    return Status(fault == Fault::kOneCallHasNoSpace ? Code::kResourceExhausted : Code::kIoError,
                  "injected");
  });
  for (int life = 0; life < 2; life++) {
    mended = life > 0 && fault == Fault::kDiskFailsForAWhile;
    auto log = OpenLog(&fs);
    EXPECT_TRUE(log.ok() || !mended) << "call " << nth << ": " << log.status().ToString();
    if (!log.ok()) continue;
    checking = true;
    EXPECT_TRUE(run.Check(log->get())) << "call " << nth;
    checking = false;
    // The second life is short, lest trimming hides what the first left behind; on a mended
    // disk somewhat longer, so that it may begin a segment.
    run.Write(log->get(), life == 0 ? kBatches : static_cast<int>(nth % 4) + (mended ? 8 : 0));
  }
  fs.SetFaultHook(nullptr);
  CrashOptions crash;
  crash.keep_unsynced_seed = keep_seed;
  fs.Crash(crash);
  // The process starts again, writes on, and is cut off once more.
  for (int life = 0; life < 2; life++) {
    auto log = OpenLog(&fs);
    EXPECT_TRUE(log.ok()) << "call " << nth << ": " << log.status().ToString();
    if (!log.ok()) return reached;
    EXPECT_TRUE(run.Check(log->get())) << "call " << nth << " life " << life;
    run.Write(log->get(), 10);
    log = Status(Code::kInternal, "closed");
    fs.Crash(crash);
  }
  EXPECT_GT(run.entries(), 0u);
  return reached;
}

uint64_t RunAllFaults(Fault fault, bool torn) {
  for (uint64_t nth = 1; nth < 10000; nth++) {
    std::optional<uint64_t> keep_seed;
    if (torn) keep_seed = nth * 7919;
    if (!RunWithFault(fault, nth, keep_seed)) return nth;
    if (::testing::Test::HasFailure()) return 0;
  }
  return 0;
}

TEST(LogCrash, TheRunDoesWhatItIsToTest) {
  int resets = 0;
  for (uint64_t seed = 1; seed <= 5; seed++) {
    SimFileSystem fs;
    CrashRun run(seed);
    auto log = MustOpen(&fs);
    run.Write(log.get(), kBatches);
    resets += run.resets();
    EXPECT_GT(run.entries(), 50u);
  }
  EXPECT_GT(resets, 5);
}

TEST(LogCrash, EachCallFailsOnce) {
  EXPECT_GT(RunAllFaults(Fault::kOneCallFails, false), 200u);
}

TEST(LogCrash, EachCallFailsOnceAndUnsyncedWritesPartlySurvive) {
  EXPECT_GT(RunAllFaults(Fault::kOneCallFails, true), 200u);
}

TEST(LogCrash, EachCallFindsNoSpaceOnce) {
  EXPECT_GT(RunAllFaults(Fault::kOneCallHasNoSpace, true), 200u);
}

// Seed 726 of the simulator: a spare whose sync had failed became a segment in the next process,
// and was shorter than its header said after a power cut.
TEST(LogCrash, TheDiskFailsFromEachCallOnAndTheNextProcessLosesPower) {
  EXPECT_GT(RunAllFaults(Fault::kDiskFailsForAWhile, false), 200u);
  EXPECT_GT(RunAllFaults(Fault::kDiskFailsForAWhile, true), 200u);
}

TEST(LogCrash, PowerCutAtEachCall) {
  EXPECT_GT(RunAllFaults(Fault::kPowerCut, false), 200u);
}

TEST(LogCrash, PowerCutAtEachCallAndUnsyncedWritesPartlySurvive) {
  EXPECT_GT(RunAllFaults(Fault::kPowerCut, true), 200u);
}

// A write torn at every sector: each part of it alone on disk.
TEST(LogCrash, TornWritesAreCut) {
  uint64_t cut = 0;
  for (uint64_t seed = 1; seed <= 300; seed++) {
    SimFileSystem fs;
    CrashRun run(seed);
    {
      auto log = MustOpen(&fs);
      run.Write(log.get(), static_cast<int>(seed % 7));
      // The power goes between write and sync.
      Batch torn = MakeBatch(99, run.entries() + 1, 4, 2000);
      torn.must_sync = false;
      ASSERT_TRUE(log->WriteBatch(torn).ok());
      run.Attempt(torn);
    }
    CrashOptions crash;
    crash.keep_unsynced_seed = seed;
    fs.Crash(crash);
    auto log = MustOpen(&fs);
    ASSERT_NE(log, nullptr);
    EXPECT_TRUE(run.Check(log.get())) << seed;
    cut += log->recovered().torn_bytes_cut > 0;
  }
  EXPECT_GT(cut, 50u);
}

// After a failed fdatasync Linux takes the pages for clean: a new process reads them, syncs without
// an error, and they are gone after a power cut. So Open writes anew what nothing proves to be
// durable.
TEST(LogCrash, WhatAFailedSyncLeftInThePageCacheIsWrittenAgain) {
  SimFileSystem fs;
  {
    auto log = MustOpen(&fs);
    ASSERT_TRUE(log->WriteBatch(MakeBatch(1, 1, 3)).ok());
    fs.FailNth(FileOp::kSync, 1, IoError("injected"));
    EXPECT_FALSE(log->WriteBatch(MakeBatch(1, 4, 2)).ok());
  }
  uint64_t found = 0;
  {
    auto log = MustOpen(&fs);
    found = log->LastIndex().value();
    EXPECT_EQ(found, 5u);
  }
  fs.Crash();
  EXPECT_EQ(MustOpen(&fs)->LastIndex(), LogIndex(found));
}

// The checker is checked: a disk that loses a synced write must be noticed.
TEST(LogCrash, TheCheckNoticesALostWrite) {
  SimFileSystem fs;
  CrashRun run(1);
  {
    auto log = MustOpen(&fs);
    EXPECT_TRUE(run.Check(log.get()));
    run.Write(log.get(), 5);
  }
  fs.Crash();
  ASSERT_TRUE(fs.RemoveTree("/log").ok());
  auto log = MustOpen(&fs);
  EXPECT_FALSE(run.Check(log.get()));
}

}  // namespace
}  // namespace borealis::log::test
