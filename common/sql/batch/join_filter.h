// A summary of the integer keys on a hash join's build side. Scans of the probe side use it to drop
// rows that cannot match, on the writer or on a member.
//
// Encoding: u8 form (0 range only, 1 bitmap, 2 Bloom filter), the least and the greatest key as
// u64, varint number of words, and the words as u64. Bit i of a bitmap stands for min() + i. A
// Bloom filter has a power of two of words, and each key sets three bits of one word (Putze,
// Sanders and Singler, "Cache-, Hash- and Space-Efficient Bloom Filters").
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/sql/batch/value_order.h"

namespace borealis::sql {

// Never rejects a key that was added. A value type; const methods are thread-safe.
class JoinFilter {
 public:
  static constexpr size_t kBytesMax = 2u << 20;

  // Makes a filter that accepts every integer.
  JoinFilter() = default;
  // Makes an empty filter of at most `bytes_max` for about `keys` keys, all within [min, max].
  JoinFilter(int64_t min, int64_t max, size_t keys, size_t bytes_max);

  // Requires a key within the range that the constructor was given.
  void Add(int64_t key);

  bool MayContain(int64_t key) const {
    if (key < min_ || key > max_) return false;
    if (form_ == Form::kBitmap) {
      const uint64_t offset = OffsetOf(key);
      return (words_[offset / 64] >> (offset % 64) & 1) != 0;
    }
    if (form_ == Form::kRange) return true;
    const uint64_t hash = MixBits(static_cast<uint64_t>(key));
    return (words_[WordOf(hash)] & BitsOf(hash)) == BitsOf(hash);
  }
  // Returns false for NULL, which matches nothing, and true for any value that is no integer.
  bool MayMatch(const Datum& value) const {
    return value.kind() == DatumKind::kInt ? MayContain(value.int_value()) : !value.is_null();
  }

  // Returns false if it accepts every integer.
  bool restricts() const { return form_ != Form::kRange || min_ != INT64_MIN || max_ != INT64_MAX; }
  int64_t min() const { return min_; }
  int64_t max() const { return max_; }
  size_t bytes() const { return words_.size() * sizeof(uint64_t); }

  // Appends the filter, or only its range if bytes() exceeds `bytes_max`.
  void Encode(Bytes* out, size_t bytes_max = kBytesMax) const;
  // Consumes one filter. Fails with kCorruption for bytes that Encode() cannot have written.
  static Result<JoinFilter> Decode(ByteReader* in);

 private:
  enum class Form : uint8_t { kRange, kBitmap, kBloom };

  uint64_t OffsetOf(int64_t key) const {
    return static_cast<uint64_t>(key) - static_cast<uint64_t>(min_);
  }
  size_t WordOf(uint64_t hash) const { return (hash >> 44) & (words_.size() - 1); }
  static uint64_t BitsOf(uint64_t hash) {
    return 1ull << (hash >> 26 & 63) | 1ull << (hash >> 32 & 63) | 1ull << (hash >> 38 & 63);
  }

  Form form_ = Form::kRange;
  int64_t min_ = INT64_MIN;
  int64_t max_ = INT64_MAX;
  std::vector<uint64_t> words_;
};

// Says that only rows whose value at `slot` may match `keys` are of use. Borrows the filter.
struct ColumnFilter {
  size_t slot = 0;
  const JoinFilter* keys = nullptr;
};

}  // namespace borealis::sql
