// A hash table that numbers distinct keys in the order of their arrival: the core of grouping,
// DISTINCT and hash joins.
#pragma once

#include <cstdint>
#include <vector>

#include "common/sql/batch/row_batch.h"
#include "common/sql/batch/value_order.h"

namespace borealis::sql {

// A key is one value for each type, side by side; NULL equals NULL. Open addressing with linear
// probing, at most half full. Not thread-safe.
class KeyTable {
 public:
  static constexpr uint32_t kAbsent = UINT32_MAX;
  static constexpr size_t kEntryBytes = 64;   // beside the values of the key
  static constexpr size_t kFirstBytes = 640;  // of a table with one key

  struct Hash {
    uint64_t bits = 0;
    // Keys with equal exact hashes are equal, so their values need not be read.
    bool exact = false;
    // Returns bits that say nothing of the key's place in a table, for splitting an input.
    size_t partition_bits() const { return bits >> 16; }
  };

  explicit KeyTable(const std::vector<Type>& types);

  size_t size() const { return keys_.size(); }
  size_t width() const { return orders_.size(); }
  const Datum* key(uint32_t id) const { return keys_[id]; }

  Hash HashOf(const Datum* key) const {
    Hash hash;
    for (const ValueOrder& order : orders_) {
      hash.bits = MixBits(hash.bits ^ (hash.bits >> 32) ^ order.Digest(*key++, &hash.exact));
    }
    hash.exact = hash.exact && single_;
    return hash;
  }

  // Returns the key's number, or kAbsent.
  uint32_t Find(const Datum* key, Hash hash) const {
    if (slots_.empty()) return kAbsent;
    for (size_t at = hash.bits >> shift_;; at = (at + 1) & (slots_.size() - 1)) {
      const Slot& slot = slots_[at];
      if (slot.id == kAbsent) return kAbsent;
      if (slot.bits != hash.bits) continue;
      if ((slot.exact && hash.exact) || SameKey(keys_[slot.id], key)) return slot.id;
    }
  }

  // Does HashOf() and Find() for each key, and faster.
  void FindAll(RowBatch keys, Hash* hashes, uint32_t* ids) const;

  // Copies a key that is absent, and returns its number.
  uint32_t Add(const Datum* key, Hash hash);
  // Empties the table in several steps, so that the caller can yield in between. Returns false when
  // it is empty and may be used again.
  bool ClearSome();

 private:
  // A small table is kept sparser: a collision costs a mispredicted branch for each row of its key.
  static constexpr size_t kSparseSlotsMax = 4096;

  struct Slot {
    uint64_t bits = 0;
    uint32_t id = kAbsent;
    bool exact = false;
  };

  bool SameKey(const Datum* a, const Datum* b) const {
    for (const ValueOrder& order : orders_) {
      if (!order.Same(*a++, *b++)) return false;
    }
    return true;
  }
  void Place(const Slot& slot);

  std::vector<ValueOrder> orders_;
  bool single_;
  RowArena keys_;
  std::vector<Slot> slots_;  // a power of two of them, or none
  int shift_ = 63;
};

}  // namespace borealis::sql
