// What a transaction read, as ranges of keys: its READ accesses.
//
// Ranges of one index are kept disjoint, sorted and joined where they touch, so a scan that records
// row by row keeps one range. No range spans two indexes (docs/formats/commit-request.md). Every
// range has a base, the snapshot that it was read at; where ranges join, the older one counts: it
// is checked against more.
//
// The set has a bound on its ranges and their bytes. Beyond it the reads of the index with the most
// ranges become one range, from the first key read to the last: more than was read, so at worst a
// commit fails that need not have, and never less.
//
// Owned by its Txn.
#pragma once

#include <map>
#include <utility>

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace borealis::txn {

class ReadSet {
 public:
  ReadSet() = default;
  ReadSet(const ReadSet&) = delete;
  ReadSet& operator=(const ReadSet&) = delete;
  ReadSet(ReadSet&& other) noexcept { *this = std::move(other); }
  ReadSet& operator=(ReadSet&& other) noexcept {
    ranges_ = std::exchange(other.ranges_, {});
    key_bytes_ = std::exchange(other.key_bytes_, 0);
    last_ = ranges_.end();
    other.last_ = other.ranges_.end();
    return *this;
  }

  struct Limits {
    size_t ranges_max = 8192;
    size_t bytes_max = 1u << 20;  // of the keys at both ends
  };
  struct Range {
    Bytes end;  // exclusive; of the start's index, or that index's own end
    uint64_t base = 0;
  };

  // [start, end) was read at `base`. Requires start < end, both of one index.
  void Add(ByteView start, ByteView end, uint64_t base, const Limits& limits);
  void AddAll(const ReadSet& other, const Limits& limits);
  void Clear();

  // By their starts.
  const std::map<Bytes, Range, std::less<>>& ranges() const { return ranges_; }
  // Of the keys at both ends, and of the records that a request has for them.
  size_t encoded_bytes() const;
  bool empty() const { return ranges_.empty(); }

 private:
  using Iterator = std::map<Bytes, Range, std::less<>>::iterator;
  Iterator Find(ByteView start, ByteView end, uint64_t base);
  void Absorb(Iterator at, ByteView end, uint64_t base);
  void Widen(const Limits& limits);

  std::map<Bytes, Range, std::less<>> ranges_;
  size_t key_bytes_ = 0;
  // The range that the last Add changed, or the end: a scan goes on there.
  Iterator last_ = ranges_.end();
};

}  // namespace borealis::txn
