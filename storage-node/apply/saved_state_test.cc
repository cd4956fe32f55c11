// A saved state is the whole state: what follows is decided alike, wherever it is saved and however
// it came about.
#include <gtest/gtest.h>

#include <random>

#include "common/testing/datadriven.h"
#include "common/wire/log_entry.h"
#include "storage-node/apply/state_machine.h"

namespace borealis::apply {
namespace {

using wire::AccessKind;
using wire::Op;

constexpr certifier::Options kOptions{.window_keys_max = 60, .bucket_bits = 6};

Bytes Key(uint64_t index, uint64_t n) {
  Bytes key =
      wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(1), IndexId(static_cast<uint32_t>(index)));
  PutU32BE(&key, static_cast<uint32_t>(n));
  return key;
}

// A log whose entries are decided as they come, with the state saved after each.
class History {
 public:
  explicit History(uint64_t seed) : random_(seed), machine_(kOptions, true) {
    saved_.push_back(machine_.Save());
    Allocate();
    Allocate();
    for (int i = 0; i < 300; ++i) Step(i);
  }

  size_t size() const { return payloads_.size(); }
  const Bytes& payload(size_t i) const { return payloads_[i]; }
  const Bytes& stored(size_t i) const { return stored_[i]; }
  const Bytes& saved(size_t entries) const { return saved_[entries]; }
  const StateMachine& machine() const { return machine_; }
  int conflicts() const { return conflicts_; }
  int accepted() const { return accepted_; }
  int staged() const { return staged_; }
  int large_committed() const { return ended_; }

 private:
  Decided Add(const Bytes& payload) {
    auto owner = std::make_shared<const Bytes>(payload);
    auto decided = machine_.Decide(machine_.index().Next(), owner, *owner);
    EXPECT_TRUE(decided.ok()) << decided.status().ToString();
    payloads_.push_back(payload);
    stored_.push_back(decided->entry->stored_verdicts);
    saved_.push_back(machine_.Save());
    for (const wire::Verdict& verdict : decided->verdicts) {
      conflicts_ += verdict.kind == wire::VerdictKind::kConflict;
      accepted_ += verdict.kind == wire::VerdictKind::kAccepted;
    }
    staged_ += static_cast<int>(decided->entry->staged.size());
    for (const EndedLarge& ended : decided->entry->ended) ended_ += ended.version ? 1 : 0;
    return std::move(*decided);
  }
  void Allocate() {
    wire::IncarnationEntry entry;
    const std::string name = "writer-" + std::to_string(writers_.size() % 12);
    entry.nonce = random_();
    entry.writer_name = name;
    writers_.push_back(Add(wire::EncodeIncarnation(entry)).allocated);
  }

  // Now and then a chunk of the newest large transaction, or its final part.
  wire::PartOf DrawPart(TxnId* txn) {
    if (!large_ || random_() % 6 == 0) large_ = *txn;
    const auto staged = machine_.large_txns().Staged(large_);
    if (random_() % 3 == 0 && staged) {
      *txn = large_;
      return {wire::Part::kFinal, 0, *staged};
    }
    if (large_ == *txn) txn->sequence = ++sequence_;
    txn->incarnation = large_.incarnation;
    return {wire::Part::kChunk, large_.sequence, staged.value_or(0)};
  }

  Bytes Request(TxnId txn) {
    wire::RequestBuilder builder;
    const wire::PartOf part = random_() % 3 == 0 ? DrawPart(&txn) : wire::PartOf();
    builder.SetPart(part);
    const uint64_t now = machine_.version().value();
    for (uint64_t n = 0; n <= random_() % 3; ++n) {
      const uint64_t age = random_() % 5 == 0 ? random_() % 150 : random_() % 10;
      const Version base(now > age ? now - age : 0);
      const uint64_t index = 1 + random_() % 3;
      const Bytes key = Key(index, random_() % 60);
      auto kind = static_cast<AccessKind>(1 + random_() % 6);
      const bool chunk = part.part == wire::Part::kChunk;
      if (chunk && kind == AccessKind::kRead) kind = AccessKind::kUpdate;
      if (random_() % 6 == 0 && !chunk) {
        builder.AddReadRange(key, Key(index + random_() % 2, 60 + random_() % 9), base);
      } else if (kind == AccessKind::kRead || kind <= AccessKind::kShare) {
        builder.AddPoint(kind, Op::kNone, key, "", base);
      } else {
        builder.AddPoint(kind, random_() % 4 == 0 ? Op::kDelete : Op::kPut, key, "", base);
      }
    }
    const uint64_t acked = random_() % 6 == 0 && txn.sequence > 30 ? txn.sequence - 30 : 0;
    return builder.Finish(txn, acked);
  }

  void Step(int i) {
    const Incarnation w = writers_[random_() % writers_.size()];
    switch (random_() % 20) {
      case 0:
        Add(wire::EncodeResolve({w, 1 + random_() % (sequence_ + 2)}));
        return;
      case 1: {
        wire::IncarnationEntry fence;
        fence.action = wire::IncarnationEntry::Action::kFence;
        fence.target = w;
        Add(wire::EncodeIncarnation(fence));
        return Allocate();
      }
      case 2:
        Add(wire::EncodeLimits({{{wire::LimitId::kWindowKeys, 20 + random_() % 80},
                                 {wire::LimitId::kFencedVerdictEntries, 10 + random_() % 50}}}));
        return;
      case 3:
        Add(wire::EncodeHorizon(Version(machine_.version().value() / 2)));
        return;
      case 4:
        Add(i % 2 == 0 ? Bytes() : wire::EncodeVerdictWatermark({w, sequence_ / 2}));
        return;
      case 5:
      case 6: {
        wire::LockEntry lock;
        lock.action = static_cast<wire::LockEntry::Action>(1 + random_() % 3);
        lock.mode = static_cast<wire::LockMode>(1 + random_() % 2);
        const bool again = random_() % 3 == 0 || lock.action == wire::LockEntry::Action::kRelease;
        lock.id = {w, again ? 1 + random_() % (sequence_ + 1) : ++sequence_};
        lock.session = random_() % 4;
        const std::string object = std::to_string(random_() % 3);
        lock.object = object;
        Add(wire::EncodeLock(lock));
        return;
      }
      default: {
        wire::CommitBodyBuilder body;
        for (uint64_t n = 0; n <= random_() % 4; ++n) {
          if (!sent_.empty() && random_() % 5 == 0) {
            body.Add(sent_[random_() % sent_.size()]);
            continue;
          }
          sent_.push_back(Request({w, ++sequence_}));
          body.Add(sent_.back());
        }
        Add(wire::EncodeEntry(wire::EntryType::kCommit, body.Take()));
      }
    }
  }

  std::mt19937_64 random_;
  StateMachine machine_;
  std::vector<Incarnation> writers_;
  std::vector<Bytes> sent_;
  uint64_t sequence_ = 0;
  TxnId large_;
  int conflicts_ = 0, accepted_ = 0, staged_ = 0, ended_ = 0;
  std::vector<Bytes> payloads_, stored_, saved_;
};

std::unique_ptr<StateMachine> MustLoad(const Bytes& bytes, bool recording) {
  auto machine = StateMachine::Load(bytes, kOptions, recording);
  EXPECT_TRUE(machine.ok()) << machine.status().ToString();
  return machine.ok() ? std::move(*machine) : nullptr;
}

class SavedStateTest : public ::testing::TestWithParam<uint64_t> {};

TEST_P(SavedStateTest, WhatFollowsIsDecidedAlike) {
  const History history(GetParam());
  ASSERT_GT(history.conflicts(), 10);
  ASSERT_GT(history.accepted(), 50);
  ASSERT_GT(history.staged(), 4);
  ASSERT_TRUE(history.machine().certifier().floor());
  for (size_t cut = 0; cut <= history.size(); cut += 5) {
    const auto machine = MustLoad(history.saved(cut), false);
    ASSERT_NE(machine, nullptr);
    for (size_t i = cut; i < history.size(); ++i) {
      auto decided = machine->Decide(LogIndex(i + 1), nullptr, history.payload(i));
      ASSERT_TRUE(decided.ok());
      ASSERT_EQ(decided->entry->stored_verdicts, history.stored(i)) << "cut " << cut << " at " << i;
    }
    ASSERT_EQ(machine->verdict_hash(), history.machine().verdict_hash()) << "cut " << cut;
    ASSERT_EQ(machine->version(), history.machine().version());
    ASSERT_EQ(machine->horizon(), history.machine().horizon());
    ASSERT_EQ(machine->verdict_table().kept(), history.machine().verdict_table().kept());
    ASSERT_EQ(machine->certifier().floor(), history.machine().certifier().floor());
  }
}

// As the trimmer makes them: from the one before, by the stored verdicts.
TEST_P(SavedStateTest, AStateMadeInStepsIsTheSameByteForByte) {
  const History history(GetParam());
  Bytes last = history.saved(0);
  size_t at = 0;
  for (size_t step = 1; at < history.size(); step = step % 17 + 1) {
    const auto machine = MustLoad(last, true);
    ASSERT_NE(machine, nullptr);
    ASSERT_EQ(machine->Save(), last);
    for (const size_t end = std::min(at + step, history.size()); at < end; ++at) {
      ASSERT_TRUE(machine->Replay(LogIndex(at + 1), history.payload(at), history.stored(at)).ok());
    }
    last = machine->Save();
    ASSERT_EQ(last, history.saved(at)) << "at " << at;
  }
}
INSTANTIATE_TEST_SUITE_P(Seeds, SavedStateTest, ::testing::Range<uint64_t>(1, 7));

TEST(SavedLevel, NeverFallsAndKeepsAnOlderProgramOut) {
  StateMachine machine(kOptions, /*recording=*/true, kLevelMax + 1);
  for (const uint32_t level : {kLevelMax + 1, kLevelMax}) {
    ASSERT_TRUE(machine.Decide(machine.index().Next(), nullptr, wire::EncodeLevel(level)).ok());
  }
  const auto loaded = StateMachine::Load(machine.Save(), kOptions, false, kLevelMax + 1);
  ASSERT_TRUE(loaded.ok());
  EXPECT_EQ((*loaded)->level(), kLevelMax + 1);
  EXPECT_EQ(StateMachine::Load(machine.Save(), kOptions).code(), Code::kUnsupported);
}

TEST(SavedStateDamageTest, EveryDamagedByteIsRefused) {
  const History history(3);
  const Bytes good = history.saved(history.size() / 3);
  ASSERT_NE(MustLoad(good, false), nullptr);
  for (size_t i = 0; i < good.size(); ++i) {
    Bytes bad = good;
    bad[i] = static_cast<char>(bad[i] ^ (1 << (i % 8)));
    ASSERT_FALSE(StateMachine::Load(bad, kOptions).ok()) << "byte " << i;
  }
  for (size_t size = 0; size < good.size(); size += 3) {
    ASSERT_FALSE(StateMachine::Load(ByteView(good).substr(0, size), kOptions).ok());
  }
  EXPECT_FALSE(StateMachine::Load(good + "x", kOptions).ok());
  certifier::Options other = kOptions;
  other.bucket_bits = 7;
  EXPECT_EQ(StateMachine::Load(good, other).code(), Code::kUnsupported);
}

// As the first program left it, for which a long key counted no more than a short one.
TEST(WindowLogTest, WhatIsTooMuchForTheWindowLeavesIt) {
  const Bytes key = Key(1, 1) + Bytes(200, 'k');  // counts for 4, and its request for one
  const certifier::Access access{
      certifier::Shape::kPoint, certifier::Kind::kUpdate, certifier::Op::kPut, Version(), key, {}};
  WindowLog log;
  for (uint64_t v = 1; v <= 3; ++v) log.Append(Version(v), {Incarnation(1), v}, {&access, 1});
  Bytes saved, again;
  log.Save(&saved);
  certifier::Certifier certifier({.window_keys_max = 10, .bucket_bits = 4});
  WindowLog copy;
  ASSERT_TRUE(WindowLog::Restore(saved, &certifier, &copy).ok());
  EXPECT_EQ(certifier.version(), Version(3));
  EXPECT_EQ(certifier.floor(), Version(1));
  copy.Save(&again);
  EXPECT_EQ(GetU64(again.data()), 2u) << "requests";
}

TEST(SavedStateFormatTest, IsAsTheGoldenFileSays) {
  StateMachine machine({.window_keys_max = 4, .bucket_bits = 4}, true);
  const auto add = [&](const Bytes& payload) {
    ASSERT_TRUE(machine.Decide(machine.index().Next(), nullptr, payload).ok());
  };
  const auto put = [&](uint64_t sequence, uint64_t key, uint64_t base) {
    wire::RequestBuilder builder;
    builder.AddPoint(AccessKind::kUpdate, Op::kPut, Key(1, key), "value", Version(base));
    builder.AddPoint(AccessKind::kKeyShare, Op::kNone, Key(2, key), "", Version(base));
    wire::CommitBodyBuilder body;
    body.Add(builder.Finish({Incarnation(1), sequence}, sequence > 2 ? 1 : 0));
    add(wire::EncodeEntry(wire::EntryType::kCommit, body.Take()));
  };
  for (const char* name : {"a", "b"}) {
    wire::IncarnationEntry entry;
    entry.nonce = 7;
    entry.writer_name = name;
    add(wire::EncodeIncarnation(entry));
  }
  put(1, 1, 0);
  put(2, 2, 0);
  put(3, 2, 0);
  add(wire::EncodeResolve({Incarnation(1), 4}));
  add(wire::EncodeHorizon(Version(1)));
  wire::IncarnationEntry fence;
  fence.action = wire::IncarnationEntry::Action::kFence;
  fence.target = Incarnation(2);
  add(wire::EncodeIncarnation(fence));
  const Bytes bytes = machine.Save();
  testing::RunDataDriven("storage-node/apply/testdata/state.txt", [&](const testing::TestCase&) {
    std::string out;
    for (size_t i = 0; i < bytes.size(); i += 16) {
      out += ToHex(ByteView(bytes).substr(i, 16)) + "\n";
    }
    return out;
  });
}

}  // namespace
}  // namespace borealis::apply
