// Arithmetic on numerics of up to 36 digits in 128-bit integers, straight from and to their encoded
// form and without allocation. Results equal Numeric's, scale included.
#pragma once

#include <optional>
#include <string>

#include "common/base/bytes.h"
#include "common/sql/datum.h"

namespace borealis::sql {

struct SmallNumeric {
  // Returns none for NaN, the infinities, longer coefficients and scales above 63.
  static std::optional<SmallNumeric> Of(const Datum& numeric);
  // Each returns none if the result needs more than 128 bits or has a scale above 63.
  static std::optional<SmallNumeric> Add(SmallNumeric a, SmallNumeric b);
  static std::optional<SmallNumeric> Subtract(SmallNumeric a, SmallNumeric b);
  static std::optional<SmallNumeric> Multiply(SmallNumeric a, SmallNumeric b);

  // Returns the value as numeric(precision, to_scale) holds it, rounded half away from zero; none
  // if it does not fit, or for a negative scale.
  std::optional<SmallNumeric> Fitted(int precision, int to_scale) const;

  Datum ToDatum() const;
  // Appends what Numeric::ToString() returns.
  void AppendText(std::string* out) const;

  __int128 units = 0;  // the value is units * 10^-scale
  int scale = 0;
};

// The encoded form (docs/formats/rows.md): flags, the scale as a varint, and limbs in base 10^9.
inline constexpr uint32_t kSmallLimbBase = 1000000000;
inline constexpr char kSmallNegative = 4;
inline constexpr size_t kSmallHeaderBytes = 2;
inline constexpr int kSmallScaleMax = 63;

// Reads an encoded numeric of up to 18 digits. Returns false for any other, and for bytes that are
// no valid encoding.
inline bool ReadShortNumeric(ByteView bytes, int64_t* units, int* scale) {
  const size_t size = bytes.size();
  uint32_t low = 0, high = 0;
  if (size == kSmallHeaderBytes + 4 || size == kSmallHeaderBytes + 8) {
    low = GetU32(bytes.data() + kSmallHeaderBytes);
    const uint32_t top = GetU32(bytes.data() + size - 4);
    high = size == kSmallHeaderBytes + 8 ? top : 0;
    if (top == 0 || low >= kSmallLimbBase || high >= kSmallLimbBase) return false;
  } else if (size != kSmallHeaderBytes || bytes[0] != 0) {
    return false;
  }
  const int64_t magnitude = int64_t{high} * kSmallLimbBase + low;
  *units = bytes[0] == 0 ? magnitude : -magnitude;
  *scale = static_cast<uint8_t>(bytes[1]);
  return (bytes[0] & ~kSmallNegative) == 0 && *scale <= kSmallScaleMax;
}

// Returns a hash that equal numerics share, whatever their scales.
uint64_t HashNumericDatum(const Datum& numeric);
// Orders two numerics as Numeric::Compare() does.
int CompareNumericDatums(const Datum& a, const Datum& b);

}  // namespace borealis::sql
