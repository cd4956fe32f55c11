// The rules of level 2 that keep unrelated keys from failing old and large transactions.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <random>
#include <vector>

#include "common/base/checksum.h"
#include "storage-node/certifier/key_blocks.h"
#include "storage-node/certifier/large_txns.h"
#include "storage-node/certifier/modes.h"
#include "storage-node/certifier/retained_records.h"

namespace borealis::certifier {
namespace {

Bytes KeyIn(char index, uint32_t n) {
  Bytes key(kIndexPrefixBytes, index);
  PutU32BE(&key, n);
  return key;
}

Access PointOn(const Bytes& key, uint64_t base, Kind kind = Kind::kUpdate) {
  const bool writes = kind == Kind::kUpdate || kind == Kind::kNoKeyUpdate;
  return {Shape::kPoint, kind, writes ? Op::kPut : Op::kNone, Version(base), key, {}};
}

// One bucket, so that every key below the floor meets every other.
struct Retaining {
  explicit Retaining(uint64_t keys) : certifier({4, 0, keys}) { certifier.StartRetaining(); }
  void Write(const Bytes& key, Kind kind = Kind::kUpdate) {
    const Access access = PointOn(key, certifier.version().value(), kind);
    ASSERT_EQ(certifier.Certify({Incarnation(1), 1}, {&access, 1}).outcome, Outcome::kAccepted);
  }
  bool Passes(const Bytes& key, uint64_t base, Kind kind = Kind::kUpdate) {
    const Access access = PointOn(key, base, kind);
    return certifier.Check({&access, 1}).outcome == Outcome::kAccepted;
  }
  Certifier certifier;
};

TEST(RetainedRecordsTest, OtherIndexesNeverCount) {
  Retaining r(2);
  for (uint32_t i = 0; i < 100; ++i) r.Write(KeyIn('a', i), Kind::kNoKeyUpdate);
  EXPECT_TRUE(r.Passes(KeyIn('b', 1), 0));
  EXPECT_TRUE(r.Passes(KeyIn('a', 1), 0, Kind::kKeyShare));
  EXPECT_FALSE(r.Passes(KeyIn('a', 1), 0));
}

TEST(RetainedRecordsTest, OtherKeysDoNotCountAboveTheHorizon) {
  Retaining r(16);
  for (uint32_t i = 0; i < 500; ++i) r.Write(KeyIn('a', i % 10));
  EXPECT_TRUE(r.Passes(KeyIn('a', 10), 0));
  EXPECT_FALSE(r.Passes(KeyIn('a', 0), 0));
  r.certifier.retained()->SetHorizon(Version(500));
  EXPECT_FALSE(r.Passes(KeyIn('a', 10), 0)) << "nothing is retained for a base below the horizon";
}

// A bug is planted by changing a saved state into the one that the bug would have left.
using PlantedBug = std::function<void(Bytes* saved)>;

struct Findings {
  int missed = 0;  // conflicts that passed
  int spared = 0;  // accesses far below the floor that rightly passed
};

void Reload(RetainedRecords* records, const PlantedBug& bug) {
  Bytes saved, again;
  records->Save(&saved);
  if (bug) bug(&saved);
  ByteReader in(saved);
  ASSERT_TRUE(records->Load(&in).ok());
  records->Save(&again);
  ASSERT_EQ(saved, again);
}

// Compares random histories with a model that remembers everything.
Findings CheckRetained(const PlantedBug& bug = {}) {
  Findings findings;
  for (uint32_t seed = 1; seed <= 20; ++seed) {
    std::mt19937_64 random(seed);
    Retaining r(1 + seed);
    std::map<Bytes, ModeVersions> model;
    const auto any_key = [&] {
      const auto index = static_cast<char>('a' + random() % 3);
      return KeyIn(index, static_cast<uint32_t>(random() % 20));
    };
    for (uint64_t version = 1; version <= 300; ++version) {
      const Bytes key = any_key();
      const auto kind = static_cast<Kind>(1 + random() % 4);
      r.Write(key, kind);
      for (size_t slot = 0; slot < kModes; ++slot) {
        if ((RecordedModes(PointOn(key, 0, kind)) >> slot & 1) != 0) model[key][slot] = version;
      }
      if (version % 50 == 0) r.certifier.retained()->SetHorizon(Version(version - 30));
      if (version % 70 == 0) Reload(r.certifier.retained(), bug);
      const Bytes probe = any_key();
      const auto mine = static_cast<Kind>(1 + random() % 5);
      const uint64_t base = version - std::min(version, random() % 60);
      bool conflict = false;
      for (size_t slot = 0; slot < kModes; ++slot) {
        conflict |= (ConflictMask(mine) >> slot & 1) != 0 && model[probe][slot] > base;
      }
      const bool passes = r.Passes(probe, base, mine);
      findings.missed += conflict && passes ? 1 : 0;
      findings.spared += passes && base + 10 < version ? 1 : 0;
    }
  }
  return findings;
}

TEST(RetainedRecordsTest, NeverMissesAConflictAndSurvivesSaving) {
  const Findings findings = CheckRetained();
  EXPECT_EQ(findings.missed, 0);
  EXPECT_GT(findings.spared, 1000);
}

// Offsets in the saved state: docs/formats/state.md, "Retained records".
constexpr size_t kKeysFromAt = 16, kIndexCountAt = 24;

size_t GenerationsAt(ByteView saved) {
  ByteReader in(saved.substr(kIndexCountAt));
  for (uint32_t n = in.U32(); n > 0; --n) {
    in.U32();
    for (uint8_t modes = in.U8(); modes != 0; modes >>= 1) {
      if ((modes & 1) != 0) in.Varint();
    }
  }
  return saved.size() - in.left();
}

TEST(RetainedRecordsTest, PlantedBugsAreFound) {
  const std::map<std::string, PlantedBug> bugs = {
      {"the rule by key goes on after a table was dropped",
       [](Bytes* saved) { saved->replace(kKeysFromAt, 8, 8, '\0'); }},
      {"the rule by index has missed records",
       [](Bytes* saved) {
         saved->replace(kIndexCountAt, GenerationsAt(*saved) - kIndexCountAt, 4, '\0');
       }},
      {"records leave the window without being retained",
       [](Bytes* saved) { saved->replace(GenerationsAt(*saved), Bytes::npos, 32, '\0'); }}};
  for (const auto& [name, bug] : bugs) EXPECT_GT(CheckRetained(bug).missed, 0) << name;
}

struct SavedBlock {
  Bytes first, last;
  uint32_t access_index = 0;
  uint8_t modes = 0;
  Bytes entries;
};
using BlockBug = std::function<void(SavedBlock*)>;

KeyBlocks Reloaded(const KeyBlocks& blocks, const BlockBug& bug) {
  Bytes saved;
  blocks.Save(&saved);
  ByteReader in(saved);
  Bytes changed(in.Take(5));  // whether they are coarse, and their number
  while (in.left() > 0) {
    SavedBlock block{Bytes(in.String()), Bytes(in.String()), in.U32(), in.U8(), Bytes(in.String())};
    if (bug) bug(&block);
    PutString(&changed, block.first);
    PutString(&changed, block.last);
    PutU32(&changed, block.access_index);
    PutU8(&changed, block.modes);
    PutString(&changed, block.entries);
  }
  KeyBlocks loaded;
  ByteReader again(changed);
  EXPECT_TRUE(loaded.Load(&again).ok());
  return loaded;
}

// Returns how often blocks deny a mode that was added for a key, before and after they coarsen.
int MissedInBlocks(const BlockBug& bug = {}) {
  std::mt19937_64 random(1);
  std::map<Bytes, uint8_t> model;
  for (int i = 0; i < 3000; ++i) {
    const auto index = static_cast<char>('a' + random() % 3);
    const Bytes key = KeyIn(index, static_cast<uint32_t>(random() % 5000));
    model[key] = static_cast<uint8_t>(1u << random() % kModes);
  }
  KeyBlocks blocks;
  uint32_t access = 0;
  for (const auto& [key, modes] : model) {
    EXPECT_TRUE(blocks.Add(key, {Hash64(key), access++, modes}));
  }
  int missed = 0;
  for (const bool coarse : {false, true}) {
    if (coarse) blocks.Coarsen();
    const KeyBlocks loaded = Reloaded(blocks, bug);
    for (const auto& [key, modes] : model) {
      missed += (loaded.Find(key, Hash64(key)).modes & modes) == 0 ? 1 : 0;
    }
  }
  return missed;
}

TEST(KeyBlocksTest, NeverMissAKeyAndPlantedBugsAreFound) {
  EXPECT_EQ(MissedInBlocks(), 0);
  const std::map<std::string, BlockBug> bugs = {
      {"a coarse range ends too early",
       [](SavedBlock* b) { b->last = b->entries.empty() ? b->first : b->last; }},
      {"a coarse range forgets a mode", [](SavedBlock* b) { b->modes &= 0xfe; }},
      {"a full block loses its last entry",
       [](SavedBlock* b) { b->entries.resize(std::min<size_t>(b->entries.size(), 255 * 6)); }}};
  for (const auto& [name, bug] : bugs) EXPECT_GT(MissedInBlocks(bug), 0) << name;
}

// Has staged the even keys below 2,000, most of them in blocks.
struct EvenKeys {
  static constexpr TxnId kTxn{Incarnation(1), 1};
  explicit EvenKeys(uint64_t block_bytes_max)
      : large({.keys_before_blocks = 10, .block_bytes_max = block_bytes_max}) {
    large.UseKeyBlocks();
    for (uint32_t i = 0; i < 2000; i += 2) {
      const Bytes key = KeyIn('a', i);
      const Access access = PointOn(key, 0, Kind::kNoKeyUpdate);
      large.Stage(kTxn, {&access, 1});
    }
  }
  LargeTxns large;
};

bool PassesCommitted(LargeTxns* large, const Bytes& key, Kind kind = Kind::kUpdate) {
  const Access access = PointOn(key, 0, kind);
  return large->CheckCommitted({&access, 1}).outcome == Outcome::kAccepted;
}

TEST(KeyBlocksTest, OnlyItsOwnKeysDoomATransaction) {
  EvenKeys staged(1 << 20);
  const auto doomed_by = [&](uint32_t n) {
    const Bytes key = KeyIn('a', n);
    const Access access = PointOn(key, 0);
    return staged.large.Doom({Incarnation(2), 1}, {&access, 1});
  };
  for (uint32_t i = 1; i < 2100; i += 2) ASSERT_TRUE(doomed_by(i).empty()) << i;
  const auto doomed = doomed_by(1234);
  ASSERT_EQ(doomed.size(), 1u);
  EXPECT_EQ(doomed[0].access_index, 617u);
}

TEST(KeyBlocksTest, CommittedKeysAreExactAfterSaving) {
  EvenKeys staged(1 << 20);
  staged.large.Commit(EvenKeys::kTxn, Version(1));
  Bytes saved, blocks;
  staged.large.Save(&saved);
  staged.large.SaveBlocks(&blocks);
  LargeTxns loaded;
  ByteReader in(blocks);
  ASSERT_TRUE(loaded.Load(saved).ok() && loaded.LoadBlocks(&in).ok() && in.done());
  for (uint32_t i = 0; i < 2000; ++i)
    ASSERT_EQ(PassesCommitted(&loaded, KeyIn('a', i)), i % 2 == 1);
  EXPECT_TRUE(PassesCommitted(&loaded, KeyIn('a', 1000), Kind::kKeyShare));
}

TEST(KeyBlocksTest, BeyondTheBoundOnlyRangesAreKept) {
  EvenKeys staged(1000);
  staged.large.Commit(EvenKeys::kTxn, Version(1));
  Bytes blocks;
  staged.large.SaveBlocks(&blocks);
  EXPECT_LT(blocks.size(), 100u);
  for (uint32_t i = 0; i < 2000; i += 2)
    ASSERT_FALSE(PassesCommitted(&staged.large, KeyIn('a', i)));
  EXPECT_TRUE(PassesCommitted(&staged.large, KeyIn('a', 2001)));
  EXPECT_TRUE(PassesCommitted(&staged.large, KeyIn('b', 1000)));
}

}  // namespace
}  // namespace borealis::certifier
