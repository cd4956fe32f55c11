// Maps primary keys to values of ctid. docs/design/system-columns.md.
#pragma once

#include <cstdint>
#include <optional>

#include "common/base/bytes.h"
#include "common/sql/datum.h"

namespace borealis::binder {

// A tid. Blocks and offsets that rows get stay below 2^31 and 2^15, as some clients read them as
// signed numbers.
struct RowLocation {
  static constexpr uint32_t kFirstHashedBlock = 1U << 30, kHashedBlocksEnd = 1U << 31;
  static constexpr int kOffsetBits = 14;
  // An integer key keeps its low bits, and those that hold the incarnation in a row id.
  static constexpr int kLowBits = 34, kIncarnationShift = 39, kIncarnationBits = 10;

  uint32_t block = 0;
  uint16_t offset = 0;

  static RowLocation Of(const sql::Datum& tid) {
    uint64_t bits = 0;
    for (const char byte : tid.string_value()) bits = bits << 8 | static_cast<uint8_t>(byte);
    return {static_cast<uint32_t>(bits >> 16), static_cast<uint16_t>(bits)};
  }
  sql::Datum AsDatum() const {
    Bytes bytes;
    PutU64BE(&bytes, uint64_t{block} << 16 | offset);
    return sql::Datum::String(ByteView(bytes).substr(2));
  }

  // Keeps the order of keys. Returns none for a key that has other bits.
  static std::optional<RowLocation> OfInteger(int64_t key) {
    const auto bits = static_cast<uint64_t>(key);
    const uint64_t high = bits >> kIncarnationShift, low = bits - (high << kIncarnationShift);
    if (high >> kIncarnationBits != 0 || low >> kLowBits != 0) return std::nullopt;
    return OfNumber(high << kLowBits | low);
  }
  static RowLocation OfHash(uint64_t hash) {
    constexpr uint64_t kFirst = uint64_t{kFirstHashedBlock} << kOffsetBits;
    return OfNumber(kFirst + hash % kFirst);
  }

  // Returns the least key of a block up to kFirstHashedBlock.
  static int64_t FirstKeyOf(uint32_t block) {
    const int64_t number = int64_t{block} << kOffsetBits, high = number >> kLowBits;
    return high << kIncarnationShift | (number - (high << kLowBits));
  }
  // Reverses OfInteger().
  std::optional<int64_t> Integer() const {
    if (block >= kFirstHashedBlock || offset == 0 || offset > 1 << kOffsetBits) return std::nullopt;
    return FirstKeyOf(block) + offset - 1;
  }
  bool is_hashed() const { return block >= kFirstHashedBlock && block < kHashedBlocksEnd; }

 private:
  static RowLocation OfNumber(uint64_t number) {
    return {static_cast<uint32_t>(number >> kOffsetBits),
            static_cast<uint16_t>(number % (1U << kOffsetBits) + 1)};
  }
};

// Returns whether a primary key of this one type is mapped by RowLocation::OfInteger().
inline bool IsIntegerKey(const sql::Type& type) {
  const sql::TypeOid base = sql::BaseType(type).oid;
  return base == sql::oid::kInt2 || base == sql::oid::kInt4 || base == sql::oid::kInt8;
}

}  // namespace borealis::binder
