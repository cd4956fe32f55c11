// Errors that the functions of double precision and of numeric have in common.
#pragma once

#include <cstdint>

#include "common/sql/error.h"

namespace borealis::sql {

// Checks the arguments of width_bucket; each flag describes them all.
inline SqlStatus CheckBuckets(int64_t count, bool any_nan, bool bounds_finite, bool bounds_equal) {
  if (count <= 0) return {"2201G", "count must be greater than zero"};
  if (any_nan) return {"2201G", "operand, lower bound, and upper bound cannot be NaN"};
  if (!bounds_finite) return {"2201G", "lower and upper bounds must be finite"};
  if (bounds_equal) return {"2201G", "lower bound cannot equal upper bound"};
  return {};
}

inline SqlStatus CheckBucketNumber(int64_t bucket) {
  return bucket > INT32_MAX ? SqlStatus("22003", "integer out of range") : SqlStatus();
}

}  // namespace borealis::sql
