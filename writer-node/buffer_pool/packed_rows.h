// The sorted rows of a page in one immutable block.
//
//   for each row, and one more for the end:   u32 head of its key, u32 offset
//   for each row:                             u16 length of its key
//   for each row, at its offset:              key, value
//
// A scan lists the rows without touching them, so their bytes are fetched while others are decoded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "writer-node/storage_client/storage.h"

namespace borealis::buffer_pool {

using storage_client::RowView;

class PackedRows {
 public:
  // Copies `rows`, which are in ascending order.
  explicit PackedRows(std::span<const RowView> rows);

  static size_t BytesOf(const RowView& row) {
    return kSlotBytes + 2 + row.key.size() + row.value.size();
  }

  size_t size() const { return count_; }
  size_t bytes() const { return bytes_; }
  RowView operator[](size_t i) const {
    const char* row = block_.get() + OffsetAt(i);
    const size_t key_bytes = GetU16(block_.get() + (count_ + 1) * kSlotBytes + 2 * i);
    const size_t value_bytes = OffsetAt(i + 1) - OffsetAt(i) - key_bytes;
    return {{row, key_bytes}, {row + key_bytes, value_bytes}};
  }

  std::optional<ByteView> Find(ByteView key) const;
  // Returns the position of the first row that is not less than `key`.
  size_t LowerBound(ByteView key) const;
  // Starts to bring what a search reads into the processor's cache.
  void Prefetch() const;
  // Keeps the rows alive.
  std::shared_ptr<const void> Pin() const { return {block_, block_.get()}; }

 private:
  static constexpr size_t kSlotBytes = 8;
  uint32_t HeadAt(size_t i) const { return GetU32(block_.get() + i * kSlotBytes); }
  uint32_t OffsetAt(size_t i) const { return GetU32(block_.get() + i * kSlotBytes + 4); }
  // As LowerBound, for a key that starts with the bytes that all rows share.
  size_t Search(ByteView key) const;

  std::shared_ptr<char[]> block_;
  uint32_t count_ = 0;
  uint32_t bytes_ = 0;
  uint32_t shared_bytes_ = 0;  // of all keys; heads start after them
};

}  // namespace borealis::buffer_pool
