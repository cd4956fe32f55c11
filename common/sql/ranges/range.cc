#include "common/sql/ranges/range.h"

#include <algorithm>

#include "common/sql/io.h"
#include "common/sql/key.h"
#include "common/sql/row.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

constexpr BuiltinRange kBuiltinRanges[] = {
    {"int4range", "int4multirange", 3904, 3905, 4451, 6150, oid::kInt4, true},
    {"numrange", "nummultirange", 3906, 3907, 4532, 6151, oid::kNumeric, false},
    {"tsrange", "tsmultirange", 3908, 3909, 4533, 6152, oid::kTimestamp, false},
    {"tstzrange", "tstzmultirange", 3910, 3911, 4534, 6153, oid::kTimestamptz, false},
    {"daterange", "datemultirange", 3912, 3913, 4535, 6155, oid::kDate, true},
    {"int8range", "int8multirange", 3926, 3927, 4536, 6157, oid::kInt8, true},
};

// In the first byte of a stored bound: a sort key follows its value.
constexpr uint8_t kKeyedBoundFlag = 4;

// Requires finite bounds.
int CompareBoundValues(const RangeBound& a, const RangeBound& b) {
  return a.key.empty() ? CompareDatums(a.value, b.value) : a.key.compare(b.key);
}

RangeBound Shifted(RangeBound bound, int by) {
  bound.side += by;
  return bound;
}

// Rewrites a bound of a discrete range in terms of the next value.
SqlStatus MoveToSuccessor(TypeOid subtype, RangeBound* bound) {
  const int64_t value = bound->value.int_value();
  if (subtype == oid::kDate) {
    if (IsInfiniteDate(value)) return {};
    SQL_RETURN_IF_ERROR(CheckDate(value + 1).status());
  } else if (value == (subtype == oid::kInt4 ? INT32_MAX : INT64_MAX)) {
    return {"22003", FormatType(subtype) + " out of range"};
  }
  *bound = {Datum::Int(value + 1), bound->side - 1};
  return {};
}

}  // namespace

std::span<const BuiltinRange> BuiltinRanges() {
  return kBuiltinRanges;
}

std::optional<RangeFamily> FindRangeFamily(const Type& type) {
  const Type& base = BaseType(type);
  for (const BuiltinRange& f : kBuiltinRanges) {
    if (f.range == base.oid || f.multirange == base.oid)
      return RangeFamily{{f.range}, {f.multirange}, {f.subtype}, f.discrete};
  }
  const TypeDefinitionPtr& own = base.definition;
  if (own == nullptr || own->partner == nullptr) return std::nullopt;
  RangeFamily family{{own->oid, -1, own},
                     {own->partner->oid, -1, TypeDefinitionPtr(own, own->partner)},
                     own->subtype};
  if (own->type_type == 'm') std::swap(family.range, family.multirange);
  const DatumKind kind = FindType(family.subtype)->kind;
  family.keyed =
      (kind != DatumKind::kInt && kind != DatumKind::kDouble && kind != DatumKind::kNumeric) ||
      !IsKeyDecodable(family.subtype);
  return family;
}

std::weak_ordering operator<=>(const RangeBound& a, const RangeBound& b) {
  if (a.infinite() || b.infinite()) {
    return (a.infinite() ? a.side : 0) <=> (b.infinite() ? b.side : 0);
  }
  const int order = CompareBoundValues(a, b);
  return order != 0 ? order <=> 0 : a.side <=> b.side;
}

SqlResult<RangeSet> MakeRange(const RangeFamily& family, Range range) {
  RangeBound &lower = range.lower, &upper = range.upper;
  for (RangeBound* bound : {&lower, &upper}) {
    if (family.keyed && !bound->infinite())
      EncodeKeyColumn({family.subtype}, bound->value, &bound->key);
  }
  if (!lower.infinite() && !upper.infinite() && CompareBoundValues(lower, upper) > 0) {
    return SqlStatus("22000", "range lower bound must be less than or equal to range upper bound");
  }
  if (family.discrete && lower <= upper) {
    if (!lower.infinite() && !lower.inclusive()) {
      SQL_RETURN_IF_ERROR(MoveToSuccessor(family.subtype.oid, &lower));
    }
    if (upper.inclusive()) SQL_RETURN_IF_ERROR(MoveToSuccessor(family.subtype.oid, &upper));
  }
  return lower <= upper ? RangeSet{std::move(range)} : RangeSet{};
}

RangeSet NormalizeRanges(std::vector<Range> ranges) {
  std::stable_sort(ranges.begin(), ranges.end(),
                   [](const Range& a, const Range& b) { return a.lower < b.lower; });
  RangeSet set;
  for (Range& range : ranges) {
    if (set.empty() ||
        (set.back().upper < range.lower && !BoundsTouch(set.back().upper, range.lower))) {
      set.push_back(std::move(range));
    } else if (set.back().upper < range.upper) {
      set.back().upper = std::move(range.upper);
    }
  }
  return set;
}

Datum RangeDatum(const RangeSet& set) {
  Bytes bytes;
  for (const Range& range : set) {
    for (const RangeBound* bound : {&range.lower, &range.upper}) {
      const bool keyed = !bound->key.empty();
      PutU8(&bytes, static_cast<uint8_t>((bound->side + 1) | (keyed ? kKeyedBoundFlag : 0)));
      EncodeDatum(bound->value, &bytes);
      if (!keyed) continue;
      PutU32BE(&bytes, static_cast<uint32_t>(bound->key.size()));
      bytes += bound->key;
    }
  }
  return Datum::String(bytes);
}

RangeSet RangesOf(const Datum& value) {
  RangeSet set;
  for (ByteReader in(value.string_value()); in.left() > 0;) {
    Range range;
    for (RangeBound* bound : {&range.lower, &range.upper}) {
      const uint8_t head = in.U8();
      bound->side = (head & ~kKeyedBoundFlag) - 1;
      if (!DecodeDatum(&in, &bound->value).ok()) return set;
      if ((head & kKeyedBoundFlag) != 0) bound->key = in.Take(in.U32BE());
      if (!in.ok()) return set;
    }
    set.push_back(std::move(range));
  }
  return set;
}

bool BoundsTouch(const RangeBound& upper, const RangeBound& lower) {
  return !upper.infinite() && !lower.infinite() && lower.side - upper.side == 1 &&
         CompareBoundValues(upper, lower) == 0;
}

RangeSet UniteRanges(const RangeSet& a, const RangeSet& b) {
  std::vector<Range> all = a;
  all.insert(all.end(), b.begin(), b.end());
  return NormalizeRanges(std::move(all));
}

RangeSet IntersectRanges(const RangeSet& a, const RangeSet& b) {
  RangeSet set;
  for (size_t i = 0, j = 0; i < a.size() && j < b.size();) {
    const bool a_ends_first = a[i].upper <= b[j].upper;
    Range common{a[i].lower >= b[j].lower ? a[i].lower : b[j].lower,
                 a_ends_first ? a[i].upper : b[j].upper};
    if (common.lower <= common.upper) set.push_back(std::move(common));
    ++(a_ends_first ? i : j);
  }
  return set;
}

RangeSet SubtractRanges(const RangeSet& a, const RangeSet& b) {
  RangeSet gaps;
  RangeBound from = RangeBound::Lower({}, false);
  for (const Range& range : b) {
    if (!range.lower.infinite()) gaps.push_back({from, Shifted(range.lower, -1)});
    if (range.upper.infinite()) return IntersectRanges(a, gaps);
    from = Shifted(range.upper, 1);
  }
  gaps.push_back({from, RangeBound::Upper({}, false)});
  return IntersectRanges(a, gaps);
}

}  // namespace borealis::sql
