// The hash table of a join's right side. Internal to the executor.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "common/sql/batch/value_order.h"
#include "writer-node/executor/pair_join.h"
#include "writer-node/executor/spool.h"

namespace borealis::executor {

// Rows are added, then linked by Finish(), then searched. A stored row has the kept columns and
// then the key, except that a key of one integer is identified by its hash and not stored. A bucket
// lists distinct keys, and each key lists its rows in the order in which they were added.
class JoinTable {
 public:
  // With `distinct`, only the first row of each key is kept.
  JoinTable(ExecState* state, const std::vector<sql::Type>& key_types,
            std::vector<size_t> kept_slots, bool distinct);

  // Returns none for a key with a NULL.
  std::optional<uint64_t> HashOf(const Datum* key) const {
    if (key_is_hash_) {
      if (key->is_null()) return std::nullopt;
      return sql::MixBits(static_cast<uint64_t>(key->int_value()));
    }
    uint64_t hash = 0;
    bool exact = false;
    for (const sql::ValueOrder& order : orders_) {
      if (key->is_null()) return std::nullopt;
      hash = sql::MixBits(hash ^ (hash >> 32) ^ order.Digest(*key++, &exact));
    }
    return hash;
  }

  size_t stored_width() const { return width_; }
  // Writes the stored form of a row to `out`, which borrows what the row borrows.
  void Narrow(const Datum* row, const Datum* key, Datum* out) const;
  // Undoes that for a row of the table that has a hash. Leaves the slots alone that are not kept.
  void Widen(size_t id, Datum* whole, Datum* key) const;
  // Copies a row in that form. One without a hash is never found.
  void Add(std::optional<uint64_t> hash, const Datum* stored);
  // Counts the memory of the rows that were added since the last call.
  SqlStatus Charge();
  SqlStatus Finish();
  void Clear();

  size_t size() const { return entries_.size(); }
  size_t bytes() const { return memory_.bytes(); }
  // Returns whether splitting the rows by their hash could make the table smaller.
  bool has_several_keys() const { return has_several_keys_; }
  const Datum* row(size_t id) const {
    return chunks_[id >> chunk_bits_].data() + (id & ((size_t{1} << chunk_bits_) - 1)) * width_;
  }
  std::optional<uint64_t> hash(size_t id) const {
    const Entry& entry = entries_[id];
    return entry.next_row == kUnlinked ? std::nullopt : std::optional(entry.hash);
  }
  // Returns a column of a row's key, which must be of integers. Requires a row with a hash.
  int64_t IntegerKey(size_t id, size_t column) const;

  // Finds the first row of each key, for the calls of FindPairs() that follow.
  void Probe(sql::RowBatch keys);
  // Does what PairJoin::FindPairs() does. With `stop_early`, it returns after a few pairs of one
  // left row, as the caller may need no more.
  size_t FindPairs(size_t from, size_t pairs_max, bool stop_early, std::vector<JoinPair>* pairs);

 private:
  static constexpr uint32_t kNone = UINT32_MAX, kUnlinked = UINT32_MAX - 1;
  struct Entry {
    uint64_t hash = 0;
    uint32_t next_key = kNone;  // in the bucket; valid for the first row of a key
    uint32_t next_row = kNone;  // with the same key; kUnlinked for a row without a hash
  };

  // Returns the link that leads to the key's first row, or else the one at the end of its bucket.
  uint32_t* LinkTo(uint64_t hash, const Datum* key);
  bool HasKey(uint32_t id, const Datum* key) const;
  void Link(uint32_t id);
  void ResetBuckets(size_t keys);

  ExecState* const state_;
  const std::vector<sql::ValueOrder> orders_;
  const std::vector<size_t> kept_slots_;
  const bool distinct_;
  const bool key_is_hash_;
  const size_t width_;
  const int chunk_bits_;
  std::vector<std::vector<Datum>> chunks_;  // of 2^chunk_bits_ rows
  std::vector<Entry> entries_;              // one for each row
  std::vector<uint32_t> buckets_;
  int shift_ = 63;
  bool has_several_keys_ = false;
  size_t uncharged_bytes_ = 0;
  MemoryAccount memory_;
  std::vector<uint32_t> candidates_;  // for each probed key, its next row
};

// Returns whether values of the type are held as integers, and so are equal if those are.
bool IsHeldAsInteger(const sql::Type& type);

}  // namespace borealis::executor
