// Skips the ASCII part of a text, which needs neither validation nor conversion.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace borealis::sql {

// Returns how many bytes at the start of `text` are between 1 and 127.
inline size_t PlainPrefixLength(std::string_view text) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  size_t at = 0;
  for (uint64_t word = 0; at + sizeof(word) <= text.size(); at += sizeof(word)) {
    std::memcpy(&word, text.data() + at, sizeof(word));
    // Subtracting one sets the high bit of the first zero byte.
    if (((word | (word - kOnes)) & (kOnes << 7)) != 0) break;
  }
  while (at < text.size() && static_cast<signed char>(text[at]) > 0) ++at;
  return at;
}

}  // namespace borealis::sql
