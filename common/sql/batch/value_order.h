// Compares and hashes the values of one type. Integers and strings that are ordered by their bytes
// need no look-up of the type.
#pragma once

#include <bit>
#include <cstdint>
#include <string_view>

#include "common/base/bytes.h"
#include "common/sql/datum.h"

namespace borealis::sql {

inline constexpr uint64_t kMixFirst = 0x9E3779B97F4A7C15ull, kMixSecond = 0xD6E8FEB86659FD93ull;

// Mixes the bits of a number. Different numbers give different results.
inline uint64_t MixBits(uint64_t bits) {
  bits *= kMixFirst;
  return (bits ^ (bits >> 32)) * kMixSecond;
}

// Returns a char(n) without its padding.
inline std::string_view WithoutBlanks(std::string_view text) {
  constexpr uint64_t kEightBlanks = 0x2020202020202020ull;
  for (; text.size() >= 8; text.remove_suffix(8)) {
    const uint64_t others = GetU64(text.data() + text.size() - 8) ^ kEightBlanks;
    if (others != 0)
      return {text.data(), text.size() - static_cast<size_t>(std::countl_zero(others)) / 8};
  }
  while (!text.empty() && text.back() == ' ') text.remove_suffix(1);
  return text;
}

// Returns up to seven bytes and their number as one number, which differs for different strings.
inline uint64_t PackShortText(std::string_view text) {
  const size_t size = text.size();
  uint64_t bytes = 0;
  if (size >= 4) {
    bytes = GetU32(text.data()) | uint64_t{GetU32(text.data() + size - 4)} << (8 * (size - 4));
  } else if (size > 0) {
    const auto at = [text](size_t i) { return uint64_t{static_cast<uint8_t>(text[i])} << (8 * i); };
    bytes = at(0) | at(size / 2) | at(size - 1);
  }
  return bytes | uint64_t{size} << 56;
}

class ValueOrder {
 public:
  explicit ValueOrder(Type type);

  // As CompareTyped(). Requires that neither is NULL.
  int Compare(const Datum& a, const Datum& b) const {
    if (a.kind() == DatumKind::kInt && b.kind() == DatumKind::kInt) {
      return a.int_value() < b.int_value() ? -1 : a.int_value() > b.int_value() ? 1 : 0;
    }
    if (!IsPlainText(a) || !IsPlainText(b)) return CompareTyped(type_, a, b);
    const int order = TextOf(a).compare(TextOf(b));
    return order < 0 ? -1 : order > 0 ? 1 : 0;
  }

  // NULL equals NULL.
  bool Same(const Datum& a, const Datum& b) const {
    if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
    return IsPlainText(a) && IsPlainText(b) ? TextOf(a) == TextOf(b) : Compare(a, b) == 0;
  }

  // Returns a number that is equal for the same values, to be mixed by the caller. Sets *exact if
  // no other value of the type has both this number and *exact.
  uint64_t Digest(const Datum& value, bool* exact) const {
    *exact = value.kind() == DatumKind::kInt;
    if (*exact) return static_cast<uint64_t>(value.int_value());
    if (!IsPlainText(value)) return value.is_null() ? 0x5bd1e995 : HashDatum(type_, value);
    const std::string_view text = TextOf(value);
    *exact = text.size() < 8;
    if (*exact) return PackShortText(text);
    uint64_t digest = text.size();
    for (size_t at = 0; at + 8 < text.size(); at += 8) {
      digest = MixBits(digest ^ GetU64(text.data() + at));
      digest ^= digest >> 32;
    }
    return digest ^ GetU64(text.data() + text.size() - 8);
  }

  // Returns whether the value is a string that is ordered by the bytes of TextOf().
  bool IsPlainText(const Datum& value) const {
    return bytewise_ && value.kind() == DatumKind::kString;
  }
  std::string_view TextOf(const Datum& value) const {
    return padded_ ? WithoutBlanks(value.string_value()) : value.string_value();
  }

 private:
  Type type_;
  bool bytewise_ = false;
  bool padded_ = false;
};

}  // namespace borealis::sql
