// Operations on array values that expressions, functions and the executor share.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "common/sql/datum.h"

namespace borealis::sql {

// Bounds the memory of one array to 256 MiB of Datums.
inline constexpr size_t kArrayElementsMax = size_t{1} << 24;

// Returns the number of elements of an array with these dimensions. 54000 if there are too many
// dimensions or elements, or if an upper bound is out of range.
SqlResult<size_t> CheckDimensions(std::span<const ArrayDimension> dimensions);

// Returns ARRAY[parts...] for arrays of equal dimensions: it has one dimension more. 2202E.
SqlResult<Datum> StackArrays(TypeOid element, std::span<const Datum> parts);
// Returns the array of type `type` that ARRAY(subquery) makes of its values, which may be arrays.
SqlResult<Datum> MakeArrayOf(const Type& type, std::vector<Datum> values);

// Returns the element at the subscripts, which are integers; null if there is none.
Datum ArrayElement(const ArrayValue& array, std::span<const Datum> subscripts);
// Returns `array` with that element set. An array of one dimension grows as needed. 2202E.
SqlResult<Datum> SetArrayElement(const ArrayValue& array, std::span<const Datum> subscripts,
                                 Datum value);

struct SliceBounds {
  std::optional<int64_t> lower, upper;  // none: the array's own
};
// Returns the part of `array` within the bounds, with lower bounds of 1.
Datum ArraySlice(const ArrayValue& array, std::span<const SliceBounds> bounds);
// Returns `array` with that part replaced by the first elements of `source`. 2202E.
SqlResult<Datum> SetArraySlice(const ArrayValue& array, std::span<const SliceBounds> bounds,
                               const ArrayValue& source);

}  // namespace borealis::sql
