// Arithmetic on numerics of up to 36 digits in 128-bit integers, straight from and to their encoded
// form and without allocation. Results equal Numeric's, scale included.
#pragma once

#include <optional>

#include "common/sql/datum.h"

namespace borealis::sql {

struct SmallNumeric {
  // Returns none for NaN, the infinities, longer coefficients and scales above 63.
  static std::optional<SmallNumeric> Of(const Datum& numeric);
  // Each returns none if the result needs more than 128 bits or has a scale above 63.
  static std::optional<SmallNumeric> Add(SmallNumeric a, SmallNumeric b);
  static std::optional<SmallNumeric> Subtract(SmallNumeric a, SmallNumeric b);
  static std::optional<SmallNumeric> Multiply(SmallNumeric a, SmallNumeric b);

  Datum ToDatum() const;

  __int128 units = 0;  // the value is units * 10^-scale
  int scale = 0;
};

// Orders two numerics as Numeric::Compare() does.
int CompareNumericDatums(const Datum& a, const Datum& b);

}  // namespace borealis::sql
