#include "common/sql/arrays.h"

#include <algorithm>
#include <string>

namespace borealis::sql {
namespace {

using Dimensions = std::vector<ArrayDimension>;

SqlStatus SubscriptError(std::string message) {
  return SqlStatus("2202E", std::move(message));
}

SqlStatus ArrayTooLarge() {
  return SqlStatus("54000", "array size exceeds the maximum allowed (" +
                                std::to_string(kArrayElementsMax) + ")");
}

SqlResult<ArrayDimension> DimensionBetween(int64_t lower, int64_t upper) {
  if (upper < lower) return SubscriptError("upper bound cannot be less than lower bound");
  if (upper - lower >= static_cast<int64_t>(kArrayElementsMax)) return ArrayTooLarge();
  return ArrayDimension{static_cast<int32_t>(upper - lower + 1), static_cast<int32_t>(lower)};
}

// Returns the positions in `whole` of the elements of `part`, which lies within it.
std::vector<size_t> PositionsOf(const Dimensions& whole, const Dimensions& part) {
  std::vector<size_t> positions = {0};
  for (size_t d = 0; d < whole.size(); ++d) {
    std::vector<size_t> next;
    next.reserve(positions.size() * static_cast<size_t>(part[d].length));
    const int64_t first = int64_t{part[d].lower} - whole[d].lower;
    for (size_t outer : positions) {
      for (int64_t i = first; i < first + part[d].length; ++i) {
        next.push_back(outer * static_cast<size_t>(whole[d].length) + static_cast<size_t>(i));
      }
    }
    positions = std::move(next);
  }
  return positions;
}

// Writes `values` into `part` of the array. Only an empty array or one of one dimension grows.
SqlResult<Datum> ReplacePart(const ArrayValue& array, const Dimensions& part,
                             std::span<const Datum> values) {
  Dimensions whole = array.rank() == 0 ? part : array.dimensions();
  size_t shift = 0;
  if (array.rank() == 1) {
    const int32_t old_lower = whole[0].lower;
    SQL_ASSIGN_OR_RETURN(whole[0], DimensionBetween(std::min(old_lower, part[0].lower),
                                                    std::max(whole[0].upper(), part[0].upper())));
    shift = static_cast<size_t>(int64_t{old_lower} - whole[0].lower);
  }
  for (size_t d = 0; d < whole.size(); ++d) {
    if (part[d].lower < whole[d].lower || part[d].upper() > whole[d].upper()) {
      return SubscriptError("array subscript out of range");
    }
  }
  SQL_ASSIGN_OR_RETURN(const size_t count, CheckDimensions(whole));
  const std::vector<size_t> positions = PositionsOf(whole, part);
  if (values.size() < positions.size()) return SubscriptError("source array too small");
  std::vector<Datum> elements(count);
  std::copy(array.elements.begin(), array.elements.end(),
            elements.begin() + static_cast<ptrdiff_t>(shift));
  for (size_t i = 0; i < positions.size(); ++i) elements[positions[i]] = values[i];
  return Datum::Array(array.element, std::move(elements), std::move(whole));
}

}  // namespace

SqlResult<size_t> CheckDimensions(std::span<const ArrayDimension> dimensions) {
  if (dimensions.size() > kArrayDimensionsMax) {
    return SqlStatus("54000", "number of array dimensions (" + std::to_string(dimensions.size()) +
                                  ") exceeds the maximum allowed (6)");
  }
  size_t count = dimensions.empty() ? 0 : 1;
  for (const ArrayDimension& dimension : dimensions) {
    if (dimension.length < 0) return ArrayTooLarge();
    count *= static_cast<size_t>(dimension.length);
    if (count > kArrayElementsMax) return ArrayTooLarge();
    if (dimension.upper() >= INT32_MAX) {
      return SqlStatus("54000",
                       "array lower bound is too large: " + std::to_string(dimension.lower));
    }
  }
  return count;
}

SqlResult<Datum> StackArrays(TypeOid element, std::span<const Datum> parts) {
  const auto dimensions_of = [](const Datum& part) {
    return part.is_null() ? Dimensions() : part.array_value().dimensions();
  };
  Dimensions dimensions = parts.empty() ? Dimensions() : dimensions_of(parts[0]);
  for (const Datum& part : parts) {
    if (dimensions_of(part) == dimensions) continue;
    return SubscriptError(
        "multidimensional arrays must have array expressions with matching dimensions");
  }
  if (dimensions.empty()) return Datum::Array(element, {});
  dimensions.insert(dimensions.begin(), ArrayDimension{static_cast<int32_t>(parts.size()), 1});
  SQL_ASSIGN_OR_RETURN(const size_t count, CheckDimensions(dimensions));
  std::vector<Datum> elements;
  elements.reserve(count);
  for (const Datum& part : parts) {
    const std::vector<Datum>& more = part.array_value().elements;
    elements.insert(elements.end(), more.begin(), more.end());
  }
  return Datum::Array(element, std::move(elements), std::move(dimensions));
}

SqlResult<Datum> MakeArrayOf(const Type& type, std::vector<Datum> values) {
  const Type element = ElementType(type);
  const bool stacks =
      !IsArrayType(element) && std::any_of(values.begin(), values.end(), [](const Datum& value) {
        return value.kind() == DatumKind::kArray;
      });
  if (!stacks) {
    if (values.size() > kArrayElementsMax) return ArrayTooLarge();
    return Datum::Array(element.oid, std::move(values));
  }
  for (const Datum& value : values) {
    if (value.is_null()) return SqlStatus("22004", "cannot accumulate null arrays");
    if (values[0].array_value().rank() == 0)
      return SubscriptError("cannot accumulate empty arrays");
    if (value.array_value().dimensions() != values[0].array_value().dimensions()) {
      return SubscriptError("cannot accumulate arrays of different dimensionality");
    }
  }
  return StackArrays(element.oid, values);
}

Datum ArrayElement(const ArrayValue& array, std::span<const Datum> subscripts) {
  if (subscripts.size() != array.rank() || subscripts.empty()) return {};
  int64_t position = 0;
  for (size_t d = 0; d < subscripts.size(); ++d) {
    const ArrayDimension dimension = array.dimension(d);
    const int64_t offset = subscripts[d].int_value() - dimension.lower;
    if (offset < 0 || offset >= dimension.length) return {};
    position = position * dimension.length + offset;
  }
  return array.elements[static_cast<size_t>(position)];
}

SqlResult<Datum> SetArrayElement(const ArrayValue& array, std::span<const Datum> subscripts,
                                 Datum value) {
  if (array.rank() != 0 && array.rank() != subscripts.size()) {
    return SubscriptError("wrong number of array subscripts");
  }
  Dimensions part;
  for (const Datum& subscript : subscripts) {
    part.push_back({1, static_cast<int32_t>(subscript.int_value())});
  }
  const Datum values[] = {std::move(value)};
  return ReplacePart(array, part, values);
}

Datum ArraySlice(const ArrayValue& array, std::span<const SliceBounds> bounds) {
  if (bounds.size() > array.rank()) return Datum::Array(array.element, {});
  const Dimensions whole = array.dimensions();
  Dimensions part = whole;
  for (size_t d = 0; d < bounds.size(); ++d) {
    const int64_t lower = std::max<int64_t>(bounds[d].lower.value_or(INT32_MIN), whole[d].lower);
    const int64_t upper = std::min(bounds[d].upper.value_or(INT32_MAX), whole[d].upper());
    if (upper < lower) return Datum::Array(array.element, {});
    part[d] = {static_cast<int32_t>(upper - lower + 1), static_cast<int32_t>(lower)};
  }
  std::vector<Datum> elements;
  for (size_t position : PositionsOf(whole, part)) elements.push_back(array.elements[position]);
  for (ArrayDimension& dimension : part) dimension.lower = 1;
  return Datum::Array(array.element, std::move(elements), std::move(part));
}

SqlResult<Datum> SetArraySlice(const ArrayValue& array, std::span<const SliceBounds> bounds,
                               const ArrayValue& source) {
  const bool empty = array.rank() == 0;
  if (!empty && bounds.size() > array.rank()) {
    return SubscriptError("wrong number of array subscripts");
  }
  Dimensions part = empty ? Dimensions(bounds.size()) : array.dimensions();
  for (size_t d = 0; d < bounds.size(); ++d) {
    if (empty && !(bounds[d].lower && bounds[d].upper)) {
      return SubscriptError("array slice subscript must provide both boundaries")
          .WithDetail(
              "When assigning to a slice of an empty array value, slice boundaries must be fully "
              "specified.");
    }
    SQL_ASSIGN_OR_RETURN(part[d], DimensionBetween(bounds[d].lower.value_or(part[d].lower),
                                                   bounds[d].upper.value_or(part[d].upper())));
  }
  return ReplacePart(array, part, source.elements);
}

}  // namespace borealis::sql
