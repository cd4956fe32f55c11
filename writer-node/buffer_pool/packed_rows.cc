#include "writer-node/buffer_pool/packed_rows.h"

#include <algorithm>
#include <cstring>

#include "common/base/check.h"
#include "writer-node/buffer_pool/key_head.h"

namespace borealis::buffer_pool {

PackedRows::PackedRows(std::span<const RowView> rows) : count_(static_cast<uint32_t>(rows.size())) {
  if (rows.empty()) return;
  size_t bytes = kSlotBytes;
  for (const RowView& row : rows) bytes += BytesOf(row);
  bytes_ = static_cast<uint32_t>(bytes);
  shared_bytes_ = static_cast<uint32_t>(SharedPrefixBytes(rows.front().key, rows.back().key));
  block_.reset(new char[bytes]);
  char* slot = block_.get();
  char* length = slot + (rows.size() + 1) * kSlotBytes;
  char* out = length + 2 * rows.size();
  for (const RowView& row : rows) {
    BOREALIS_CHECK(row.key.size() <= UINT16_MAX);
    SetU32(slot, ShortHead(row.key, shared_bytes_));
    SetU32(slot + 4, static_cast<uint32_t>(out - block_.get()));
    slot += kSlotBytes;
    const auto key_bytes = static_cast<uint16_t>(row.key.size());
    std::memcpy(length, &key_bytes, 2);
    length += 2;
    out += row.key.copy(out, row.key.size());
    out += row.value.copy(out, row.value.size());
  }
  SetU32(slot, 0);
  SetU32(slot + 4, bytes_);
}

size_t PackedRows::Search(ByteView key) const {
  const uint32_t head = ShortHead(key, shared_bytes_);
  size_t low = 0;
  for (size_t high = count_; low < high;) {
    const size_t middle = (low + high) / 2;
    const uint32_t other = HeadAt(middle);
    if (other != head ? other < head : (*this)[middle].key < key) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

// A key without the shared bytes leads Search() anywhere, but equals no row.
std::optional<ByteView> PackedRows::Find(ByteView key) const {
  const size_t at = Search(key);
  if (at == count_) return std::nullopt;
  const RowView row = (*this)[at];
  return row.key == key ? std::optional(row.value) : std::nullopt;
}

size_t PackedRows::LowerBound(ByteView key) const {
  if (count_ == 0) return 0;
  const int order = key.substr(0, shared_bytes_).compare((*this)[0].key.substr(0, shared_bytes_));
  if (order != 0) return order < 0 ? 0 : count_;
  return Search(key);
}

void PackedRows::Prefetch() const {
  constexpr size_t kLineBytes = 64;
  constexpr size_t kLinesMax = 24;
  const size_t slots = count_ * (kSlotBytes + 2);
  const size_t step = std::max(kLineBytes, slots / kLinesMax);
  for (size_t at = 0; at < slots; at += step) __builtin_prefetch(block_.get() + at);
}

}  // namespace borealis::buffer_pool
