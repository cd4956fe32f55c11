#include "writer-node/spill/memtable.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/check.h"

namespace borealis::spill {
namespace {

constexpr size_t kLeafRecordsMax = 64;
constexpr size_t kFirstLeafRecords = 8;
// The record's slot in a leaf that is half full, and the allocator's header and rounding.
constexpr size_t kRecordOverheadBytes = 56;

}  // namespace

Memtable::Record::Record(ByteView key, std::optional<ByteView> head, ByteView tail)
    : key_bytes_(static_cast<uint32_t>(key.size())), value_bytes_(kErased) {
  const size_t value_bytes = head ? head->size() + tail.size() : 0;
  BOREALIS_CHECK(key.size() < kErased && value_bytes < kErased);
  data_ = std::make_unique_for_overwrite<char[]>(key.size() + value_bytes);
  char* const value = std::copy(key.begin(), key.end(), data_.get());
  if (!head) return;
  std::copy(tail.begin(), tail.end(), std::copy(head->begin(), head->end(), value));
  value_bytes_ = static_cast<uint32_t>(value_bytes);
}

size_t Memtable::Record::memory_bytes() const {
  return kRecordOverheadBytes + key_bytes_ + (value_bytes_ == kErased ? 0 : value_bytes_);
}

Memtable::Position Memtable::Search(ByteView key) const {
  const auto leaf = std::partition_point(leaves_.begin(), leaves_.end(),
                                         [key](const Leaf& l) { return l.back().key() < key; });
  if (leaf == leaves_.end()) return end();
  const auto slot = std::partition_point(leaf->begin(), leaf->end() - 1,
                                         [key](const Record& r) { return r.key() < key; });
  return {static_cast<size_t>(leaf - leaves_.begin()), static_cast<size_t>(slot - leaf->begin())};
}

// Most keys are the one before, or the next in order.
Memtable::Position Memtable::LowerBound(ByteView key) const {
  const int order = recent_ == end() ? 1 : At(recent_).key().compare(key);
  if (order == 0) return recent_;
  if (order < 0) recent_ = After(recent_);
  const bool near = order < 0 ? recent_ == end() || At(recent_).key() >= key
                              : recent_ == begin() || At(Before(recent_)).key() < key;
  if (!near) recent_ = Search(key);
  return recent_;
}

const Memtable::Record* Memtable::Find(ByteView key) const {
  const Position at = LowerBound(key);
  return at != end() && At(at).key() == key ? &At(at) : nullptr;
}

// Returns the slot of a leaf with room at which a record goes that belongs before `at`.
Memtable::Position Memtable::MakeRoom(Position at) {
  if (at.slot == 0 && at.leaf > 0 && leaves_[at.leaf - 1].size() < kLeafRecordsMax) {
    return {at.leaf - 1, leaves_[at.leaf - 1].size()};
  }
  if (at != end() && leaves_[at.leaf].size() < kLeafRecordsMax) return at;
  Leaf added;
  added.reserve(leaves_.empty() ? kFirstLeafRecords : kLeafRecordsMax);
  if (at == end()) {
    leaves_.push_back(std::move(added));
    return at;
  }
  constexpr size_t kHalf = kLeafRecordsMax / 2;
  Leaf& full = leaves_[at.leaf];
  std::move(full.begin() + kHalf, full.end(), std::back_inserter(added));
  full.erase(full.begin() + kHalf, full.end());
  leaves_.insert(leaves_.begin() + static_cast<std::ptrdiff_t>(at.leaf) + 1, std::move(added));
  return at.slot <= kHalf ? at : Position{at.leaf + 1, at.slot - kHalf};
}

void Memtable::Store(Record record) {
  const Position at = LowerBound(record.key());
  bytes_ += record.memory_bytes();
  if (at != end() && At(at).key() == record.key()) {
    bytes_ -= At(at).memory_bytes();
    leaves_[at.leaf][at.slot] = std::move(record);
    return;
  }
  recent_ = MakeRoom(at);
  Leaf& leaf = leaves_[recent_.leaf];
  leaf.insert(leaf.begin() + static_cast<std::ptrdiff_t>(recent_.slot), std::move(record));
  ++size_;
}

void Memtable::Remove(ByteView key) {
  const Position at = LowerBound(key);
  if (at == end() || At(at).key() != key) return;
  bytes_ -= At(at).memory_bytes();
  --size_;
  Leaf& leaf = leaves_[at.leaf];
  leaf.erase(leaf.begin() + static_cast<std::ptrdiff_t>(at.slot));
  if (leaf.empty()) {
    leaves_.erase(leaves_.begin() + static_cast<std::ptrdiff_t>(at.leaf));
  } else if (at.slot == leaf.size()) {
    recent_ = {at.leaf + 1, 0};
  }
}

void Memtable::DropSome() {
  for (const Record& record : leaves_.back()) bytes_ -= record.memory_bytes();
  size_ -= leaves_.back().size();
  leaves_.pop_back();
  recent_ = begin();
}

}  // namespace borealis::spill
