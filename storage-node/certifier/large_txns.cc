#include "storage-node/certifier/large_txns.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/base/mutant.h"
#include "storage-node/certifier/modes.h"

namespace borealis::certifier {
namespace {

constexpr uint8_t kModificationBit = 1 << kModificationSlot;
constexpr uint8_t kLockBits = kModificationBit - 1;

// Whether two recorded accesses of one key exclude each other: one is given, of the other the
// recorded modes. The matrix of locks is symmetrical, so it does not matter who came first. Two
// modifications always do, also unchecked ones: each key then has at most one writer between a
// large transaction's chunk and its end, which is what the order of stamps in the store rests on.
bool Collides(const Access& access, uint8_t modes) {
  if (!IsRecorded(access)) return false;
  if ((ConflictMask(access.kind) & modes & kLockBits) != 0) return true;
  return Modifies(access) && (modes & kModificationBit) != 0;
}

bool Continues(const Access& before, const Access& next) {
  return Modifies(before) && Modifies(next) && InSameIndex(before.key, next.key) &&
         before.key < next.key;
}

Mode Strongest(uint8_t modes) {
  for (int slot = kModificationSlot; slot >= 0; --slot) {
    if ((modes >> slot & 1) != 0) return static_cast<Mode>(slot + 1);
  }
  return Mode::kNone;
}

}  // namespace

KeySet::Key LargeTxns::Large::Find(const Access& access, uint64_t hash) const {
  KeySet::Key found = blocks == nullptr ? KeySet::Key() : blocks->Find(access.key, hash);
  if (const KeySet::Key* key = keys.Find(hash)) {
    found.access_index = key->access_index;
    found.modes |= key->modes;
  }
  return found;
}

// Few keys of each transaction stay in a KeySet, so lower limits serve as many transactions.
void LargeTxns::UseKeyBlocks() {
  uses_blocks_ = true;
  limits_.open_keys_max = std::min<uint64_t>(limits_.open_keys_max, 1 << 23);
  limits_.committed_keys_max = std::min<uint64_t>(limits_.committed_keys_max, 1 << 20);
}

void LargeTxns::CoarsenTo(Version horizon) {
  for (Large* large : with_blocks_) {
    if (large->version <= horizon) large->blocks->Coarsen();
  }
}

// Committed ones go first, from the oldest on: they matter only to older transactions.
void LargeTxns::LimitBlocks() {
  std::vector<KeyBlocks*> all;
  all.reserve(with_blocks_.size() + open_.size());
  for (const Large* large : with_blocks_) all.push_back(large->blocks.get());
  const auto committed = static_cast<std::ptrdiff_t>(all.size());
  for (const auto& [id, large] : open_) {
    if (large->blocks != nullptr) all.push_back(large->blocks.get());
  }
  uint64_t bytes = 0;
  for (const KeyBlocks* blocks : all) bytes += blocks->exact_bytes();
  if (bytes <= limits_.block_bytes_max) return;
  std::stable_sort(all.begin() + committed, all.end(), [](const KeyBlocks* a, const KeyBlocks* b) {
    return a->exact_bytes() > b->exact_bytes();
  });
  for (auto it = all.begin(); bytes > limits_.block_bytes_max; ++it) {
    bytes -= (*it)->exact_bytes();
    (*it)->Coarsen();
  }
}

std::optional<uint64_t> LargeTxns::Staged(TxnId txn) const {
  const auto it = open_.find(txn);
  return it == open_.end() ? std::nullopt : std::optional(it->second->accesses);
}

std::vector<std::pair<Bytes, Bytes>> LargeTxns::ModifiedBounds(TxnId txn) const {
  std::vector<std::pair<Bytes, Bytes>> bounds;
  for (const auto& [prefix, touched] : open_.at(txn)->indexes) {
    if (touched.modified) bounds.emplace_back(touched.first, touched.last);
  }
  return bounds;
}

Decision LargeTxns::CheckCommitted(std::span<const Access> accesses) {
  Decision decision;
  decision.outcome = Outcome::kAccepted;
  if (committed_.empty() && by_index_.empty()) return decision;
  for (size_t i = 0; i < accesses.size(); ++i) {
    if (!LosesToCommitted(accesses[i], &decision) && !LosesByIndex(accesses[i], &decision)) {
      continue;
    }
    decision.outcome = Outcome::kConflict;
    decision.access_index = static_cast<uint32_t>(i);
    return decision;
  }
  return decision;
}

// To the newest of those that conflict.
bool LargeTxns::LosesToCommitted(const Access& access, Decision* decision) {
  const uint8_t mask = ConflictMask(access.kind);
  const Version base = access.base_version;
  if (mask == 0 || committed_.empty() || committed_.back()->version <= base) return false;
  Mode mode = Mode::kModification;
  const bool point = access.shape == Shape::kPoint;
  const uint64_t hash = point ? Hash64(access.key) : 0;
  Version newest = point ? recent_.NewestOn(hash, mask, base, &mode)
                         : recent_.NewestIn(access.key, access.end, base);
  for (auto it = with_blocks_.rbegin();
       point && it != with_blocks_.rend() && (*it)->version > std::max(base, newest); ++it) {
    const uint8_t modes = (*it)->blocks->Find(access.key, hash).modes & mask;
    if (modes == 0) continue;
    newest = (*it)->version;
    mode = Strongest(modes);
  }
  if (!newest) return false;
  const auto winner =
      std::partition_point(committed_.begin(), committed_.end(),
                           [newest](const auto& large) { return large->version < newest; });
  decision->mode = mode;
  decision->winner = (*winner)->txn;
  decision->winner_version = newest;
  return true;
}

bool LargeTxns::LosesByIndex(const Access& access, Decision* decision) const {
  if (newest_by_index_ <= access.base_version || ConflictMask(access.kind) == 0) return false;
  const ByteView prefix = access.key.substr(0, kIndexPrefixBytes);
  for (auto it = by_index_.lower_bound(prefix); it != by_index_.end(); ++it) {
    const bool inside =
        access.shape == Shape::kPoint ? it->first == prefix : ByteView(it->first) < access.end;
    if (!inside) return false;
    if (it->second <= access.base_version) continue;
    decision->mode = Mode::kModification;
    decision->below_floor = true;
    return true;
  }
  return false;
}

Decision LargeTxns::CheckOpen(TxnId txn, std::span<const Access> accesses) const {
  Decision decision;
  decision.outcome = Outcome::kConflict;
  decision.mode = Mode::kModification;
  if (open_keys_ + accesses.size() > limits_.open_keys_max) return decision;
  for (size_t i = 0; i < accesses.size() && (open_.size() > 1 || !open_.contains(txn)); ++i) {
    const uint64_t hash = Hash64(accesses[i].key);
    for (const auto& [id, large] : open_) {
      const uint8_t modes = id == txn ? 0 : large->Find(accesses[i], hash).modes;
      if (!Collides(accesses[i], modes)) continue;
      decision.access_index = static_cast<uint32_t>(i);
      decision.mode = Strongest(modes);
      decision.winner = id;
      return decision;
    }
  }
  decision.outcome = Outcome::kAccepted;
  return decision;
}

LargeRecord LargeTxns::Stage(TxnId txn, std::span<const Access> accesses) {
  auto& large = open_[txn];
  if (large == nullptr) {
    large = std::make_unique<Large>();
    large->txn = txn;
    large->record = next_;
    next_ = next_.Next();
  }
  const uint64_t before = large->cost();
  for (const Access& access : accesses) {
    BOREALIS_CHECK(IsRecorded(access));
    AddKey(access, large.get());
  }
  for (size_t begin = 0, end = 0; begin < accesses.size(); begin = end) {
    // Of a run of ascending modifications in one index, only the ends can move its bounds.
    for (end = begin + 1; end < accesses.size() && Continues(accesses[end - 1], accesses[end]);) {
      ++end;
    }
    Touch(accesses[begin], large.get());
    if (end - begin > 1) Touch(accesses[end - 1], large.get());
  }
  open_keys_ += large->cost() - before;
  if (large->blocks != nullptr) LimitBlocks();
  return large->record;
}

void LargeTxns::AddKey(const Access& access, Large* large) const {
  const KeySet::Key key{Hash64(access.key), static_cast<uint32_t>(large->accesses++),
                        RecordedModes(access)};
  if (uses_blocks_ && large->keys.size() >= limits_.keys_before_blocks) {
    if (large->blocks == nullptr) large->blocks = std::make_unique<KeyBlocks>();
    if (large->blocks->Add(access.key, key)) return;
  }
  large->keys.Add(key);
}

void LargeTxns::Touch(const Access& access, Large* large) {
  const ByteView prefix = access.key.substr(0, kIndexPrefixBytes);
  auto it = large->indexes.find(prefix);
  if (it == large->indexes.end()) it = large->indexes.emplace(Bytes(prefix), Touched()).first;
  if (!Modifies(access)) return;
  Touched& touched = it->second;
  large->whole_bytes -= touched.first.size() + touched.last.size();
  if (!touched.modified || access.key < touched.first) touched.first.assign(access.key);
  if (!touched.modified || access.key > touched.last) touched.last.assign(access.key);
  large->whole_bytes += touched.first.size() + touched.last.size();
  touched.modified = true;
}

std::vector<LargeTxns::Doomed> LargeTxns::Doom(TxnId winner, std::span<const Access> accesses) {
  std::vector<Doomed> out;
  if (open_.empty() || MutantIs(Mutant::kChunkNotDooming)) return out;
  for (const Access& access : accesses) {
    if (!IsRecorded(access)) continue;
    const uint64_t hash = Hash64(access.key);
    for (auto it = open_.begin(); it != open_.end();) {
      const auto current = it++;
      if (current->first == winner) continue;
      const KeySet::Key key = current->second->Find(access, hash);
      if (!Collides(access, key.modes)) continue;
      out.push_back({current->first, current->second->record, key.access_index, access.kind});
      Abort(current->first);
    }
  }
  return out;
}

LargeRecord LargeTxns::Commit(TxnId txn, Version version) {
  const auto it = open_.find(txn);
  BOREALIS_CHECK(it != open_.end());
  it->second->version = version;
  const LargeRecord record = it->second->record;
  open_keys_ -= it->second->cost();
  AddCommitted(std::move(it->second));
  open_.erase(it);
  while (committed_keys_ > limits_.committed_keys_max && committed_.size() > 1) ForgetOldest();
  return record;
}

void LargeTxns::AddCommitted(std::unique_ptr<Large> large) {
  committed_keys_ += large->cost();
  recent_.Add(large->version, large->keys, large->indexes);
  if (large->blocks != nullptr) with_blocks_.push_back(large.get());
  committed_.push_back(std::move(large));
}

LargeRecord LargeTxns::Abort(TxnId txn) {
  const auto it = open_.find(txn);
  if (it == open_.end()) return LargeRecord();
  const LargeRecord record = it->second->record;
  open_keys_ -= it->second->cost();
  open_.erase(it);
  return record;
}

std::vector<LargeRecord> LargeTxns::AbortAll(Incarnation incarnation) {
  std::vector<LargeRecord> out;
  for (auto it = open_.lower_bound({incarnation, 0});
       it != open_.end() && it->first.incarnation == incarnation;) {
    const TxnId txn = (it++)->first;
    out.push_back(Abort(txn));
  }
  return out;
}

void LargeTxns::DropTo(Version floor) {
  while (!committed_.empty() && committed_.front()->version <= floor) ForgetOldest();
}

void LargeTxns::ForgetOldest() {
  const Large& oldest = *committed_.front();
  for (const auto& [prefix, touched] : oldest.indexes) by_index_[prefix] = oldest.version;
  newest_by_index_ = oldest.version;
  committed_keys_ -= oldest.cost();
  recent_.Drop(oldest.version, oldest.keys, oldest.indexes);
  if (oldest.blocks != nullptr) with_blocks_.pop_front();
  committed_.pop_front();
}

}  // namespace borealis::certifier
