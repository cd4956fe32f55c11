// How the values of a stored row are read in place. Internal to the decoders of row.h.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>

#include "common/base/bytes.h"
#include "common/sql/datum.h"
#include "common/sql/numbers/small_numeric.h"
#include "common/sql/numeric.h"

namespace borealis::sql::row_format {

inline constexpr uint8_t kRowFormat = 1;
// How a value is written; three bits beside the column id. docs/formats/rows.md.
enum Form : uint8_t {
  kFormFalse = 0,
  kFormTrue = 1,
  kFormInt = 2,
  kFormDouble = 3,
  kFormString = 4,
  kFormNumeric = 5,
  kFormArray = 6,  // a record too, with element type 0
  // Only where the form has a byte of its own.
  kFormNull = 7,
  kFormInterval = 8
};

inline uint64_t ZigZag(int64_t v) {
  return static_cast<uint64_t>(v) << 1 ^ static_cast<uint64_t>(v >> 63);
}
inline int64_t UnZigZag(uint64_t v) {
  return static_cast<int64_t>(v >> 1) ^ -static_cast<int64_t>(v & 1);
}

inline bool IsValidNumeric(ByteView bytes) {
  int64_t units = 0;
  int scale = 0;
  if (ReadShortNumeric(bytes, &units, &scale)) return true;
  Numeric checked;
  return Numeric::Decode(bytes, &checked);
}

// Reads a varint at *at, and advances. Returns false if there is none before `end`.
[[gnu::always_inline]] inline bool ReadVarintAt(const char** at, const char* end, uint64_t* out) {
  uint64_t value = 0;
  for (int shift = 0; shift < 64 && *at != end; shift += 7) {
    const auto byte = static_cast<uint8_t>(*(*at)++);
    value |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) {
      *out = value;
      return shift < 63 || byte <= 1;
    }
  }
  return false;
}

// The same for a number that mostly has one byte.
[[gnu::always_inline]] inline bool ReadSmallAt(const char** at, const char* end, uint64_t* out) {
  if (*at == end || (**at & 0x80) != 0) [[unlikely]] {
    return ReadVarintAt(at, end, out);
  }
  *out = static_cast<uint8_t>(*(*at)++);
  return true;
}

// Returns a word in which the high bit is set of each byte that would end a varint.
inline uint64_t LastBytesOf(uint64_t word) {
  return ~word & 0x8080808080808080ull;
}

// Returns the varint that the word starts with. Requires `ends` = LastBytesOf(word), and not 0.
[[gnu::always_inline]] inline uint64_t VarintOfWord(uint64_t word, uint64_t ends) {
  word &= (ends ^ (ends - 1)) & 0x7f7f7f7f7f7f7f7full;
  word = (word & 0x007f007f007f007full) | (word & 0x7f007f007f007f00ull) >> 1;
  word = (word & 0x00003fff00003fffull) | (word & 0x3fff00003fff0000ull) >> 2;
  return (word & 0x000000000fffffffull) | (word & 0x0fffffff00000000ull) >> 4;
}

// As ReadVarintAt(), without a branch on the length, which differs from row to row and would be
// mispredicted. `last` is the last address at which the row has eight bytes.
[[gnu::always_inline]] inline bool ReadIntegerAt(const char** at, const char* end, const char* last,
                                                 uint64_t* out) {
  if (last == nullptr || *at == end) return ReadVarintAt(at, end, out);
  const char* const from = std::min(*at, last);
  uint64_t word = GetU64(from) >> (8 * (*at - from));
  const uint64_t ends = LastBytesOf(word);
  if (ends == 0) return ReadVarintAt(at, end, out);
  const ptrdiff_t length = __builtin_ctzll(ends) / 8 + 1;
  if (length > end - *at) return false;
  *at += length;
  *out = VarintOfWord(word, ends);
  return true;
}

// Reads the value of a column into *out, or steps over it if that is null.
template <bool kBorrow>
[[gnu::always_inline]] inline bool ReadValueAt(uint64_t form, DatumKind kind, const char** at,
                                               const char* end, const char* last, Datum* out) {
  uint64_t number = 0;
  if (form == kFormInt) {
    if (!ReadIntegerAt(at, end, last, &number)) return false;
    if (out != nullptr) out->SetInt(UnZigZag(number));
    return out == nullptr || kind == DatumKind::kInt;
  }
  if (form >= kFormString && form <= kFormArray) {
    if (!ReadSmallAt(at, end, &number) || number > static_cast<uint64_t>(end - *at)) return false;
    const ByteView bytes(*at, number);
    *at += number;
    if (out == nullptr) return true;
    const bool fits = form == kFormString ? kind == DatumKind::kString
                                          : form == kFormNumeric && kind == DatumKind::kNumeric &&
                                                IsValidNumeric(bytes);
    if (!fits) return false;
    if constexpr (kBorrow) {
      out->Borrow(kind, bytes);
    } else {
      *out = form == kFormString ? Datum::String(bytes) : Datum::EncodedNumeric(bytes);
    }
    return true;
  }
  if (form == kFormDouble) {
    if (end - *at < 8) return false;
    if (out != nullptr) out->SetDouble(std::bit_cast<double>(GetU64(*at)));
    *at += 8;
    return out == nullptr || kind == DatumKind::kDouble;
  }
  if (out != nullptr) out->SetBool(form == kFormTrue);
  return form <= kFormTrue && (out == nullptr || kind == DatumKind::kBool);
}

}  // namespace borealis::sql::row_format
