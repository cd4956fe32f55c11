// Abbreviates a sort key to one number, so that most comparisons of a sort read no row. Internal to
// the executor.
#pragma once

#include <bit>
#include <cmath>
#include <cstdint>
#include <optional>

#include "common/sql/batch/value_order.h"
#include "common/sql/numbers/small_numeric.h"

namespace borealis::executor {

// Returns bits whose order as unsigned numbers is that of the doubles. Requires no NaN.
inline uint64_t AscendingBits(double value) {
  const auto bits = std::bit_cast<uint64_t>(value == 0 ? 0.0 : value);
  return bits >> 63 != 0 ? ~bits : bits | 1ull << 63;
}

// Returns a number such that of two values with different numbers, the lesser has the lesser one.
// Returns none if the value has no such number. Requires that it is not NULL.
inline std::optional<uint64_t> SortPrefixOf(const sql::ValueOrder& order, const sql::Datum& value) {
  if (value.kind() == sql::DatumKind::kInt) {
    return static_cast<uint64_t>(value.int_value()) ^ 1ull << 63;
  }
  if (value.kind() == sql::DatumKind::kDouble) {
    return std::isnan(value.double_value()) ? UINT64_MAX : AscendingBits(value.double_value());
  }
  if (value.kind() == sql::DatumKind::kNumeric) {
    // Both operands are exact, so the quotient is the value rounded, and rounding keeps the order.
    constexpr int kExactPowerMax = 22;
    int64_t units = 0;
    int scale = 0;
    if (!sql::ReadShortNumeric(value.encoded_numeric(), &units, &scale) || scale > kExactPowerMax ||
        std::abs(units) > int64_t{1} << 53) {
      return std::nullopt;
    }
    double power = 1;
    while (scale-- > 0) power *= 10;
    return AscendingBits(static_cast<double>(units) / power);
  }
  if (!order.IsPlainText(value)) return std::nullopt;
  char first[8] = {};
  order.TextOf(value).copy(first, sizeof(first));
  return GetU64BE(first);
}

}  // namespace borealis::executor
