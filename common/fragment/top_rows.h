// Keeps the rows of a piece that may be among the first of an order.
#pragma once

#include <cstdint>
#include <vector>

#include "common/fragment/fragment.h"

namespace borealis::fragment {

// Of rows with equal keys it prefers the earlier. Borrows the fragment, whose reduction is kTop.
class TopRows {
 public:
  explicit TopRows(const Fragment& fragment) : fragment_(fragment) {}

  // Returns the keys that a row has to precede in order to be kept; null while there is room.
  const sql::Datum* bound() const {
    return heap_.size() < fragment_.limit ? nullptr : heap_.front().keys.data();
  }
  bool Admits(const sql::Datum* keys) const {
    return bound() == nullptr || Compare(keys, bound()) < 0;
  }
  // Keeps a row, in the place of the last one if there is no room. Requires Admits().
  void Add(const sql::Datum* keys, ByteView record);
  // Returns the records in the order of their arrival. Nothing may follow.
  std::vector<Bytes> TakeRecords();

  size_t memory_bytes() const { return memory_bytes_; }

 private:
  struct Kept {
    sql::Row keys;
    Bytes record;
    uint64_t arrival = 0;
  };

  int Compare(const sql::Datum* a, const sql::Datum* b) const;
  static size_t BytesOf(const Kept& kept);

  const Fragment& fragment_;
  std::vector<Kept> heap_;  // with the last of the order on top
  uint64_t arrivals_ = 0;
  size_t memory_bytes_ = 0;
};

}  // namespace borealis::fragment
