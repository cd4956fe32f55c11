// Decoding and encoding of single UTF-8 characters.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace borealis::sql::utf8 {

constexpr bool IsContinuation(char byte) {
  return (static_cast<unsigned char>(byte) & 0xc0) == 0x80;
}

// Returns the length that a first byte announces; 1 for a byte that begins no character.
constexpr size_t SequenceLength(char first) {
  const unsigned char byte = static_cast<unsigned char>(first);
  if (byte < 0xc0 || byte >= 0xf8) return 1;
  return byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4;
}

// Decodes the character at *at, which must be inside the text, and advances past it. Malformed
// input yields an arbitrary code but is never read past its end.
inline char32_t Next(std::string_view text, size_t* at) {
  const size_t length = std::min(SequenceLength(text[*at]), text.size() - *at);
  char32_t code = static_cast<unsigned char>(text[(*at)++]);
  if (length > 1) code &= 0xffu >> (length + 1);
  for (size_t i = 1; i < length; ++i) code = code << 6 | (text[(*at)++] & 0x3f);
  return code;
}

// Returns where the character that ends at `at` begins. Requires at > 0.
inline size_t Previous(std::string_view text, size_t at) {
  do {
    --at;
  } while (at > 0 && IsContinuation(text[at]));
  return at;
}

inline void Append(char32_t code, std::string* out) {
  if (code < 0x80) return out->push_back(static_cast<char>(code));
  const int trailing = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out->push_back(static_cast<char>(0xff80u >> trailing | code >> (6 * trailing)));
  for (int i = trailing - 1; i >= 0; --i) {
    out->push_back(static_cast<char>(0x80 | (code >> (6 * i) & 0x3f)));
  }
}

}  // namespace borealis::sql::utf8
