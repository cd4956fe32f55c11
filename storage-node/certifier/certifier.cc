#include "storage-node/certifier/certifier.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/base/huge_pages.h"
#include "common/base/mutant.h"
#include "storage-node/certifier/modes.h"
#include "storage-node/certifier/retained_records.h"

namespace borealis::certifier {
namespace {

// The newest conflicting version above `after`, and its mode; of equal versions the strongest mode.
Version Newest(const ModeVersions& versions, uint8_t mask, Version after, Mode* mode) {
  uint64_t newest = after.value();
  bool found = false;
  for (int slot = 4; slot >= 0; --slot) {
    if ((mask >> slot & 1) != 0 && versions[slot] > newest) {
      newest = versions[slot];
      *mode = static_cast<Mode>(slot + 1);
      found = true;
    }
  }
  return found ? Version(newest) : Version();
}

constexpr uint64_t kCostPerSweep = 1 << 16;
// Whenever there are so many more indexes, those that nobody modifies any more are forgotten. Equal
// on all members.
constexpr size_t kIndexesPerSweep = 1 << 14;
// How many records before they leave the window their slots and buckets are loaded.
constexpr size_t kFoldsAhead = 16;

}  // namespace

Certifier::Certifier(const Options& options)
    : window_keys_max_(std::max<uint64_t>(options.window_keys_max, 1)),
      bucket_mask_((uint64_t{1} << options.bucket_bits) - 1),
      retained_keys_max_(options.retained_keys_max),
      buckets_(MakeLargeTable<ModeVersions>(uint64_t{1} << options.bucket_bits)) {
  BOREALIS_CHECK(options.bucket_bits <= 28);
}

Certifier::~Certifier() = default;

bool Certifier::IsValid(std::span<const Access> accesses, uint32_t* first_invalid) {
  for (size_t i = 0; i < accesses.size(); ++i) {
    const Access& a = accesses[i];
    bool good = a.kind >= Kind::kKeyShare && a.kind <= Kind::kWriteUnchecked &&
                a.op <= Op::kDelete && !a.key.empty();
    good = good && (a.kind != Kind::kRead || a.op == Op::kNone);
    good = good && (a.kind != Kind::kWriteUnchecked || a.op != Op::kNone);
    if (a.shape == Shape::kRange) {
      good = good && a.kind == Kind::kRead && a.key < a.end;
    } else {
      good = good && a.shape == Shape::kPoint && a.end.empty();
    }
    if (!good) {
      *first_invalid = static_cast<uint32_t>(i);
      return false;
    }
  }
  return true;
}

Decision Certifier::Certify(TxnId txn, std::span<const Access> accesses) {
  Decision decision = Check(accesses);
  if (decision.outcome != Outcome::kAccepted) return decision;
  RecordAll(txn, accesses);
  decision.version = version_;
  return decision;
}

Decision Certifier::Check(std::span<const Access> accesses) {
  Decision decision;
  if (!IsValid(accesses, &decision.access_index)) return decision;

  // All hashes first: the table's cache misses then overlap instead of queueing up.
  hashes_.resize(accesses.size());
  for (size_t i = 0; i < accesses.size(); ++i) {
    if (accesses[i].shape != Shape::kPoint) continue;
    hashes_[i] = Hash64(accesses[i].key);
    points_.Prefetch(hashes_[i]);
  }
  for (size_t i = 0; i < accesses.size(); ++i) {
    const Access& access = accesses[i];
    decision.access_index = static_cast<uint32_t>(i);
    if (access.base_version > version_) return decision;
    if (MutantIs(Mutant::kSecondaryKeyNotCertified) &&
        access.key.substr(0, kIndexPrefixBytes) != accesses[0].key.substr(0, kIndexPrefixBytes)) {
      continue;
    }
    const bool conflict = access.shape == Shape::kPoint ? CheckPoint(access, hashes_[i], &decision)
                                                        : CheckRange(access, &decision);
    if (conflict) {
      decision.outcome = Outcome::kConflict;
      return decision;
    }
  }
  decision.access_index = 0;
  decision.outcome = Outcome::kAccepted;
  return decision;
}

void Certifier::Prefetch(std::span<const Access> accesses) const {
  for (const Access& access : accesses) {
    if (access.shape == Shape::kPoint) points_.Prefetch(Hash64(access.key));
  }
}

void Certifier::Record(TxnId txn, Version version, std::span<const Access> accesses) {
  BOREALIS_CHECK(version == version_.Next());
  hashes_.resize(accesses.size());
  for (size_t i = 0; i < accesses.size(); ++i) {
    hashes_[i] = Hash64(accesses[i].key);
    points_.Prefetch(hashes_[i]);
  }
  RecordAll(txn, accesses);
}

bool Certifier::CheckPoint(const Access& access, uint64_t hash, Decision* decision) const {
  const uint8_t mask = ConflictMask(access.kind);
  if (mask == 0 || access.base_version == version_) return false;
  // Inside the window: exact, but for equal hashes.
  const Version after = std::max(access.base_version, floor_);
  int slot = 0;
  if (const uint64_t newest = points_.Newest(hash, mask, after.value(), &slot)) {
    decision->mode = static_cast<Mode>(slot + 1);
    FillWinner(Version(newest), decision);
    return true;
  }
  if (access.base_version >= floor_ || MutantIs(Mutant::kFloorPasses)) return false;
  if (retained_ != nullptr && retained_->RulesOut(access.key.substr(0, kIndexPrefixBytes), hash,
                                                  mask, access.base_version)) {
    return false;
  }
  const Version folded =
      Newest(buckets_[hash & bucket_mask_], mask, access.base_version, &decision->mode);
  decision->below_floor = static_cast<bool>(folded);
  return decision->below_floor;
}

bool Certifier::CheckRange(const Access& access, Decision* decision) {
  const Version after = std::max(access.base_version, floor_);
  const ByteView first_prefix = access.key.substr(0, kIndexPrefixBytes);
  Version newest;
  bool folded = MeetsForgotten(access);
  for (auto it = indexes_.lower_bound(first_prefix);
       it != indexes_.end() && ByteView(it->first) < access.end; ++it) {
    Index& index = *it->second;
    if (index.newest <= access.base_version) continue;
    if (index.newest > after) {
      const KeyRange range = RangeInIndex(access.key, access.end, index.prefix);
      newest = std::max(newest, index.keys.NewestIn(range, after));
    }
    // What left the window of this index is known only as "something, up to here".
    if (access.base_version < floor_ && index.first <= floor_) folded = true;
  }
  if (newest) {
    decision->mode = Mode::kModification;
    FillWinner(newest, decision);
    return true;
  }
  if (!folded) return false;
  decision->mode = Mode::kModification;
  decision->below_floor = true;
  return true;
}

void Certifier::FillWinner(Version version, Decision* decision) const {
  decision->winner_version = version;
  decision->winner = accepted_[version.value() - floor_.value() - 1].txn;
}

void Certifier::RecordAll(TxnId txn, std::span<const Access> accesses) {
  version_ = version_.Next();
  const size_t indexes = indexes_.size();
  Accepted accepted{txn};
  for (size_t i = 0; i < accesses.size(); ++i) {
    const Access& access = accesses[i];
    if (!IsRecorded(access)) continue;
    points_.Record(hashes_[i], RecordedModes(access), version_.value());
    if (retained_ != nullptr) {
      retained_->NoteRecorded(access.key.substr(0, kIndexPrefixBytes), RecordedModes(access),
                              version_);
    }
    if (Modifies(access)) {
      Index& index = IndexOf(access.key);
      index.keys.Append(access.key.substr(index.prefix.size()), version_);
      if (!index.first) index.first = version_;
      index.newest = version_;
    }
    recorded_.push_back(hashes_[i]);
    ++accepted.recorded;
    accepted.cost += static_cast<uint32_t>(WindowCost(access.key));
  }
  accepted_.push_back(accepted);
  window_keys_ += accepted.cost;
  MoveFloor();
  if (indexes_.size() / kIndexesPerSweep > indexes / kIndexesPerSweep) ForgetIndexes();
}

Certifier::Prefix Certifier::PrefixOf(ByteView key) {
  const auto tail = [](char ninth, size_t size) {
    return static_cast<uint16_t>(static_cast<uint8_t>(ninth) << 8 | size);
  };
  if (key.size() >= kIndexPrefixBytes) {
    return {GetU64BE(key.data()), tail(key[8], kIndexPrefixBytes)};
  }
  char padded[kIndexPrefixBytes] = {};
  std::copy(key.begin(), key.end(), padded);
  return {GetU64BE(padded), tail(padded[8], key.size())};
}

Certifier::Index& Certifier::IndexOf(ByteView key) {
  const Prefix id = PrefixOf(key);
  Recent& recent = recent_indexes_[PrefixHash()(id) >> 51];
  if (recent.index != nullptr && recent.id == id) return *recent.index;
  auto [slot, fresh] = index_by_prefix_.try_emplace(id, nullptr);
  if (fresh) {
    const ByteView prefix = key.substr(0, kIndexPrefixBytes);
    auto index = std::make_unique<Index>();
    index->prefix = Bytes(prefix);
    index->first = forgotten_;  // it may be one of those
    slot->second = index.get();
    indexes_.emplace(Bytes(prefix), std::move(index));
  }
  recent = {id, slot->second};
  return *slot->second;
}

// Each TRUNCATE makes new ones, so there is no end to them.
void Certifier::ForgetIndexes() {
  recent_indexes_ = {};
  for (auto it = indexes_.begin(); it != indexes_.end();) {
    const Version newest = it->second->newest;
    if (newest > floor_) {
      ++it;
      continue;
    }
    forgotten_ = std::max(forgotten_, newest);
    index_by_prefix_.erase(PrefixOf(it->first));
    it = indexes_.erase(it);
  }
}

bool Certifier::MeetsForgotten(const Access& access) const {
  if (access.base_version >= forgotten_) return false;
  const ByteView prefix = access.key.substr(0, kIndexPrefixBytes);
  if (prefix.size() < kIndexPrefixBytes || !indexes_.contains(prefix)) return true;
  Bytes next(prefix);  // the smallest key after that index
  while (!next.empty() && next.back() == '\xff') next.pop_back();
  if (next.empty()) return false;
  next.back() = static_cast<char>(static_cast<uint8_t>(next.back()) + 1);
  return access.end > ByteView(next);
}

void Certifier::SetWindowKeysMax(uint64_t keys) {
  window_keys_max_ = std::max<uint64_t>(keys, 1);
  MoveFloor();
}

void Certifier::StartRetaining() {
  if (retained_ == nullptr)
    retained_ = std::make_unique<RetainedRecords>(version_, retained_keys_max_);
}

void Certifier::Fold(uint64_t hash) {
  ModeVersions folded{};
  points_.Fold(hash, floor_.value(), &folded);
  ModeVersions& bucket = buckets_[hash & bucket_mask_];
  for (size_t slot = 0; slot < kModes; ++slot) bucket[slot] = std::max(bucket[slot], folded[slot]);
  if (retained_ != nullptr) retained_->NoteFolded(hash, folded, floor_);
}

void Certifier::MoveFloor() {
  // The rule looks at accepted requests alone. One that is larger than the whole window leaves it
  // at once; it is then found in the buckets.
  while (window_keys_ > window_keys_max_ && !accepted_.empty()) {
    const Accepted oldest = accepted_.front();
    accepted_.pop_front();
    floor_ = floor_.Next();
    for (uint32_t i = 0; i < oldest.recorded; ++i) {
      const uint64_t hash = recorded_.front();
      recorded_.pop_front();
      PrefetchFolds();
      Fold(hash);
    }
    window_keys_ -= oldest.cost;
    cost_since_sweep_ += oldest.cost;
  }
  if (cost_since_sweep_ < kCostPerSweep) return;
  cost_since_sweep_ = 0;
  for (auto& [prefix, index] : indexes_) index->keys.Expire(floor_);
}

void Certifier::PrefetchFolds() const {
  if (recorded_.size() <= kFoldsAhead) return;
  const uint64_t hash = recorded_[kFoldsAhead];
  points_.Prefetch(hash);
  const char* bucket = reinterpret_cast<const char*>(&buckets_[hash & bucket_mask_]);
  __builtin_prefetch(bucket, 1);
  constexpr uintptr_t kLine = 64;
  if (reinterpret_cast<uintptr_t>(bucket) % kLine > kLine - sizeof(ModeVersions)) {
    __builtin_prefetch(bucket + sizeof(ModeVersions) - 1, 1);
  }
  points_.PrefetchMixed(recorded_[kFoldsAhead / 2]);  // its slot was asked for a while ago
}

size_t Certifier::memory_bytes() const {
  size_t sum = points_.memory_bytes() + buckets_.size() * sizeof(ModeVersions) +
               accepted_.memory_bytes() + recorded_.memory_bytes();
  for (const auto& [prefix, index] : indexes_) sum += sizeof(Index) + index->keys.memory_bytes();
  return sum + (retained_ == nullptr ? 0 : retained_->memory_bytes());
}

void VerdictHash::Add(LogIndex index, uint8_t verdict, Version version) {
  char bytes[25];
  SetU64(bytes, value_);
  SetU64(bytes + 8, index.value());
  SetU64(bytes + 16, version.value());
  bytes[24] = static_cast<char>(verdict);
  value_ = Hash64(ByteView(bytes, sizeof(bytes)));
}

std::string_view ModeName(Mode mode) {
  switch (mode) {
    case Mode::kNone:
      return "none";
    case Mode::kKeyShare:
      return "KEY SHARE";
    case Mode::kShare:
      return "SHARE";
    case Mode::kNoKeyUpdate:
      return "NO KEY UPDATE";
    case Mode::kUpdate:
      return "UPDATE";
    case Mode::kModification:
      return "modification";
  }
  return "unknown";
}

}  // namespace borealis::certifier
