// The values of the extension `vector`: vector, halfvec and sparsevec. docs/formats/rows.md.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/sql/datum.h"
#include "common/sql/extensions/extension_types.h"

namespace borealis::sql::vectors {

// Of a dense vector's dimensions, and of a sparse one's elements that are not 0.
inline constexpr int32_t kElementsMax = 16'000;
inline constexpr int32_t kSparseDimensionsMax = 1'000'000'000;

// A value of any of the three types.
struct Vector {
  int64_t dimensions = 0;
  std::vector<float> values = {};
  std::vector<int32_t> indexes =
      {};  // of the values, from 0 and ascending; may be empty if it has all

  int32_t index(size_t i) const { return indexes.empty() ? static_cast<int32_t>(i) : indexes[i]; }
};

Vector Unpack(TypeOid type, const Datum& value);
// Converts to the type, and fails unless the dimensions, indexes and values are valid for it.
SqlResult<Datum> Pack(TypeOid type, const Vector& vector);
int64_t DimensionsOf(TypeOid type, const Datum& value);
SqlStatus CheckDimensions(TypeOid type, int64_t dimensions);

// Convert between IEEE 754's binary32 and binary16. A value that is too large becomes infinite.
uint16_t ToHalf(float value);
float FromHalf(uint16_t bits);

enum class Sum : uint8_t { kProducts, kSquaredDifferences, kAbsoluteDifferences };
// Requires two arrays of as many floats, which need not be aligned. Uses AVX2 where the processor
// has it, and adds in the same order without.
float SumOver(Sum sum, std::string_view a, std::string_view b);

}  // namespace borealis::sql::vectors
