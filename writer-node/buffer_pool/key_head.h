// Heads are a few bytes of a key as big-endian integers, padded with zeros. Keys with different
// heads compare as their heads do, so a search seldom has to follow a pointer to a whole key.
#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>

#include "common/base/bytes.h"

namespace borealis::buffer_pool {

// Returns the head of the four bytes after the first `skip`, which the compared keys must share.
inline uint32_t ShortHead(ByteView key, size_t skip) {
  if (key.size() >= skip + 4) return GetU32BE(key.data() + skip);
  uint32_t head = 0;
  for (size_t i = skip; i < skip + 4; ++i) {
    head = (head << 8) | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0U);
  }
  return head;
}

// The first 24 bytes: the index prefix and some three integer columns.
struct LongHead {
  explicit LongHead(ByteView key) {
    std::array<char, 24> bytes{};
    key.copy(bytes.data(), bytes.size());
    high = GetU64BE(bytes.data());
    middle = GetU64BE(bytes.data() + 8);
    low = GetU64BE(bytes.data() + 16);
  }
  // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 flags the generated comparison with 0.
  friend auto operator<=>(const LongHead&, const LongHead&) = default;

  uint64_t high = 0;
  uint64_t middle = 0;
  uint64_t low = 0;
};

inline size_t SharedPrefixBytes(ByteView a, ByteView b) {
  return static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

}  // namespace borealis::buffer_pool
