// Values of the range and multirange types.
//
// Both are held as a RangeSet: ranges that are not empty, in ascending order, with a gap between
// neighbors. A value of a range type has at most one. Every operator is therefore written once, for
// sets. docs/formats/rows.md has the stored form.
#pragma once

#include <compare>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/datum.h"
#include "common/sql/functions.h"

namespace borealis::sql {

namespace oid {
inline constexpr TypeOid kAnyRange = 3831, kAnyMultirange = 4537, kAnyCompatibleRange = 5080,
                         kAnyCompatibleMultirange = 4538;
}  // namespace oid

// Describes a built-in range type and its multirange type: one row of pg_range.
struct BuiltinRange {
  std::string_view range_name, multirange_name;
  TypeOid range, range_array, multirange, multirange_array, subtype;
  bool discrete;
};
std::span<const BuiltinRange> BuiltinRanges();

// Describes a range type and its multirange type, built in or not.
struct RangeFamily {
  Type range, multirange, subtype;
  bool discrete = false;  // values are brought into the form [a,b)
  bool keyed = false;     // the subtype is no number, so bounds carry a sort key
};
// Returns the family of a range or multirange type, or of a domain over one.
std::optional<RangeFamily> FindRangeFamily(const Type& type);
// Sets what all range types ('r') or multirange types ('m') have in common.
void DefineAsRange(TypeInfo* info, char type_type, char subtype_align);
// Returns the body of a user-defined type's constructor by its source; null for any other source.
FunctionBody RangeConstructorBody(std::string_view source);

// A position among the values of the subtype. An exclusive lower bound lies just above its value
// and an exclusive upper bound just below, so that any two bounds compare without further cases.
struct RangeBound {
  Datum value;  // null: below (side -1) or above (side 1) all values
  int side = 0;
  // In a keyed family, the value as an index key. Bounds then compare without knowing their type.
  std::string key = {};

  static RangeBound Lower(const Datum& v, bool inclusive) {
    return {v, v.is_null() ? -1 : inclusive ? 0 : 1};
  }
  static RangeBound Upper(const Datum& v, bool inclusive) {
    return {v, v.is_null() ? 1 : inclusive ? 0 : -1};
  }
  bool infinite() const { return value.is_null(); }
  bool inclusive() const { return side == 0; }
};
std::weak_ordering operator<=>(const RangeBound& a, const RangeBound& b);

struct Range {
  RangeBound lower, upper;
};
using RangeSet = std::vector<Range>;

// Returns the set of one range, or the empty set. 22000 if the bounds are reversed, 22003 or 22008
// if the canonical form needs a value that the subtype does not have.
SqlResult<RangeSet> MakeRange(const RangeFamily& family, Range range);
// Sorts ranges that are not empty, and joins those that overlap or touch.
RangeSet NormalizeRanges(std::vector<Range> ranges);

Datum RangeDatum(const RangeSet& set);
// Damaged bytes read as fewer ranges.
RangeSet RangesOf(const Datum& value);

// Returns whether nothing lies between an upper bound and the lower bound that follows it.
bool BoundsTouch(const RangeBound& upper, const RangeBound& lower);
RangeSet UniteRanges(const RangeSet& a, const RangeSet& b);
RangeSet IntersectRanges(const RangeSet& a, const RangeSet& b);
RangeSet SubtractRanges(const RangeSet& a, const RangeSet& b);

}  // namespace borealis::sql
