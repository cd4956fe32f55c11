// The part of a SpillMap that is in memory: records in key order, with one allocation for each.
//
// It is a B+ tree of two levels. Searches that follow the key order, as those of a bulk load do,
// take constant time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "common/base/bytes.h"

namespace borealis::spill {

class Memtable {
 public:
  // Its views are valid until its key is stored again or removed.
  class Record {
   public:
    // The value is `head` followed by `tail`. Without a head the key counts as erased.
    Record(ByteView key, std::optional<ByteView> head, ByteView tail);
    ByteView key() const { return {data_.get(), key_bytes_}; }
    std::optional<ByteView> value() const {
      if (value_bytes_ == kErased) return std::nullopt;
      return ByteView(data_.get() + key_bytes_, value_bytes_);
    }
    size_t memory_bytes() const;

   private:
    static constexpr uint32_t kErased = UINT32_MAX;
    std::unique_ptr<char[]> data_;
    uint32_t key_bytes_;
    uint32_t value_bytes_;
  };

  // The place of a record, or end(). Any change of the table invalidates it.
  struct Position {
    size_t leaf = 0;
    size_t slot = 0;
    friend bool operator==(const Position&, const Position&) = default;
  };

  static Position begin() { return {}; }
  Position end() const { return {leaves_.size(), 0}; }
  // Returns the place of the first record at or after the key.
  Position LowerBound(ByteView key) const;
  Position After(Position at) const {
    return at.slot + 1 < leaves_[at.leaf].size() ? Position{at.leaf, at.slot + 1}
                                                 : Position{at.leaf + 1, 0};
  }
  Position Before(Position at) const {
    return at.slot > 0 ? Position{at.leaf, at.slot - 1}
                       : Position{at.leaf - 1, leaves_[at.leaf - 1].size() - 1};
  }
  const Record& At(Position at) const { return leaves_[at.leaf][at.slot]; }
  // Returns null if the key has no record.
  const Record* Find(ByteView key) const;

  // Adds the record, or replaces the one with its key.
  void Store(Record record);
  void Remove(ByteView key);
  // Removes a few dozen records at the end. Requires that there is one.
  void DropSome();

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  size_t memory_bytes() const { return bytes_; }

 private:
  using Leaf = std::vector<Record>;  // never empty
  Position Search(ByteView key) const;
  Position MakeRoom(Position at);

  std::vector<Leaf> leaves_;
  size_t size_ = 0;
  size_t bytes_ = 0;
  mutable Position recent_;  // where the last search ended
};

}  // namespace borealis::spill
