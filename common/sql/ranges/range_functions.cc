// Defines the constructors, operators, functions and aggregates of ranges and multiranges.
#include "common/sql/aggregates/table.h"
#include "common/sql/functions_internal.h"
#include "common/sql/ranges/range.h"

namespace borealis::sql {
namespace {

// Returns an operand as a set; an element of the subtype is the range of that one value.
SqlResult<RangeSet> RangeOperand(const CallInfo& call, const Datum* args, size_t i) {
  if (call.function.args[i] != oid::kAnyElement) return RangesOf(args[i]);
  const Range point{RangeBound::Lower(args[i], true), RangeBound::Upper(args[i], true)};
  const RangeSet other = RangesOf(args[1 - i]);
  if (other.empty() || (other[0].lower.key.empty() && other[0].upper.key.empty()))
    return RangeSet{point};
  // The call does not show the type of a sub-select's column.
  if (call.args.size() <= 1 - i)
    return FeatureNotSupported("<@ ANY or ALL over a sub-select of this range type");
  const Type& type = call.args[1 - i]->type;  // an array in "x <@ ANY (...)"
  return MakeRange(*FindRangeFamily(IsArrayType(type) ? ElementType(type) : type), point);
}

bool SetsOverlap(const RangeSet& a, const RangeSet& b) {
  return !IntersectRanges(a, b).empty();
}
bool SetContains(const RangeSet& a, const RangeSet& b) {
  return SubtractRanges(b, a).empty();
}
bool SetIsContained(const RangeSet& a, const RangeSet& b) {
  return SetContains(b, a);
}
bool SetIsBefore(const RangeSet& a, const RangeSet& b) {
  return !a.empty() && !b.empty() && a.back().upper < b.front().lower;
}
bool SetIsAfter(const RangeSet& a, const RangeSet& b) {
  return SetIsBefore(b, a);
}
bool SetEndsNoLater(const RangeSet& a, const RangeSet& b) {
  return !a.empty() && !b.empty() && a.back().upper <= b.back().upper;
}
bool SetStartsNoEarlier(const RangeSet& a, const RangeSet& b) {
  return !a.empty() && !b.empty() && a.front().lower >= b.front().lower;
}
bool SetsAreAdjacent(const RangeSet& a, const RangeSet& b) {
  return !a.empty() && !b.empty() &&
         (BoundsTouch(a.back().upper, b.front().lower) ||
          BoundsTouch(b.back().upper, a.front().lower));
}

template <bool (*kHolds)(const RangeSet&, const RangeSet&)>
SqlStatus RangePredicate(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const RangeSet left, RangeOperand(call, a, 0));
  SQL_ASSIGN_OR_RETURN(const RangeSet right, RangeOperand(call, a, 1));
  *out = Datum::Bool(kHolds(left, right));
  return {};
}

template <RangeSet (*kCombine)(const RangeSet&, const RangeSet&)>
SqlStatus CombineRanges(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const RangeSet set = kCombine(RangesOf(a[0]), RangesOf(a[1]));
  if (set.size() > 1 && call.function.result == oid::kAnyRange) {
    const std::string name = call.function.op == "+" ? "union" : "difference";
    return {"22000", "result of range " + name + " would not be contiguous"};
  }
  *out = RangeDatum(set);
  return {};
}

SqlStatus MergeRanges(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const RangeSet set = UniteRanges(RangesOf(a[n - 1]), RangesOf(a[0]));
  *out = RangeDatum(set.empty() ? set : RangeSet{{set.front().lower, set.back().upper}});
  return {};
}

enum class BoundProperty { kValue, kInclusive, kInfinite };

template <bool kLower, BoundProperty kProperty>
SqlStatus InspectBound(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const RangeSet set = RangesOf(a[0]);
  const RangeBound* bound = set.empty() ? nullptr : kLower ? &set[0].lower : &set.back().upper;
  if (kProperty == BoundProperty::kValue) {
    if (bound != nullptr) *out = bound->value;
  } else {
    *out = Datum::Bool(
        bound != nullptr &&
        (kProperty == BoundProperty::kInclusive ? bound->inclusive() : bound->infinite()));
  }
  return {};
}

SqlStatus ConstructRange(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (n > 2 && a[2].is_null()) {
    return {"22000", "range constructor flags argument must not be null"};
  }
  const std::string_view flags = n > 2 ? a[2].string_value() : "[)";
  if (flags != "[)" && flags != "[]" && flags != "(]" && flags != "()") {
    return SqlStatus("42601", "invalid range bound flags")
        .WithHint(R"x(Valid values are "[]", "[)", "(]", and "()".)x");
  }
  SQL_ASSIGN_OR_RETURN(const RangeSet set, MakeRange(*FindRangeFamily(call.result),
                                                     {RangeBound::Lower(a[0], flags[0] == '['),
                                                      RangeBound::Upper(a[1], flags[1] == ']')}));
  *out = RangeDatum(set);
  return {};
}

SqlStatus ConstructMultirange(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (n == 1 && a[0].is_null() && !call.variadic_array) return {};
  std::vector<Range> ranges;
  for (size_t i = 0; i < n; ++i) {
    if (a[i].is_null()) return {"22004", "multirange values cannot contain null members"};
    for (Range& range : RangesOf(a[i])) ranges.push_back(std::move(range));
  }
  *out = RangeDatum(NormalizeRanges(std::move(ranges)));
  return {};
}

SqlStatus ConstructMultirangeOfArray(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::vector<Datum>& ranges = a[0].array_value().elements;
  call.variadic_array = true;
  return ConstructMultirange(call, ranges.data(), ranges.size(), out);
}

void AddRangeConstructors(RegistryBuilder* b, const BuiltinRange& f) {
  b->Add(f.range_name, {f.subtype, f.subtype}, f.range, ConstructRange).strict = false;
  b->Add(f.range_name, {f.subtype, f.subtype, oid::kText}, f.range, ConstructRange).strict = false;
  b->Add(f.multirange_name, {}, f.multirange, ConstructMultirange);
  Function& list = b->AddCast(f.range, f.multirange, CastContext::kExplicit, ConstructMultirange);
  list.variadic = true;
  list.strict = false;
}

void AddRangePredicates(RegistryBuilder* b, TypeOid left, TypeOid right) {
  const auto noun = [](TypeOid type) { return type == oid::kAnyRange ? "range" : "multirange"; };
  const auto add = [&](std::string_view op, const std::string& verb, FunctionBody body) {
    std::string name = noun(left) + ("_" + verb);
    if (left != oid::kAnyRange || right != oid::kAnyRange) name += std::string("_") + noun(right);
    b->Op(op, b->Intern(name), {left, right}, oid::kBool, body);
  };
  add("&&", "overlaps", RangePredicate<SetsOverlap>);
  add("@>", "contains", RangePredicate<SetContains>);
  add("<@", "contained_by", RangePredicate<SetIsContained>);
  add("<<", "before", RangePredicate<SetIsBefore>);
  add(">>", "after", RangePredicate<SetIsAfter>);
  add("&<", "overleft", RangePredicate<SetEndsNoLater>);
  add("&>", "overright", RangePredicate<SetStartsNoEarlier>);
  add("-|-", "adjacent", RangePredicate<SetsAreAdjacent>);
}

void AddRangeFunctions(RegistryBuilder* b, TypeOid type, const std::string& noun) {
  using namespace oid;
  using enum BoundProperty;
  for (const TypeOid right : {kAnyRange, kAnyMultirange}) AddRangePredicates(b, type, right);
  b->Op("@>", b->Intern(noun + "_contains_elem"), {type, kAnyElement}, kBool,
        RangePredicate<SetContains>);
  b->Op("<@", b->Intern("elem_contained_by_" + noun), {kAnyElement, type}, kBool,
        RangePredicate<SetIsContained>);
  b->Op("+", b->Intern(noun + "_union"), {type, type}, type, CombineRanges<UniteRanges>);
  b->Op("*", b->Intern(noun + "_intersect"), {type, type}, type, CombineRanges<IntersectRanges>);
  b->Op("-", b->Intern(noun + "_minus"), {type, type}, type, CombineRanges<SubtractRanges>);
  b->Add("lower", {type}, kAnyElement, InspectBound<true, kValue>);
  b->Add("upper", {type}, kAnyElement, InspectBound<false, kValue>);
  b->Add("lower_inc", {type}, kBool, InspectBound<true, kInclusive>);
  b->Add("upper_inc", {type}, kBool, InspectBound<false, kInclusive>);
  b->Add("lower_inf", {type}, kBool, InspectBound<true, kInfinite>);
  b->Add("upper_inf", {type}, kBool, InspectBound<false, kInfinite>);
  b->Add(
      "isempty", {type}, kBool, SQL_BODY {
        *out = Datum::Bool(a[0].string_value().empty());
        return {};
      });
}

// Computes range_agg, or with `intersect` range_intersect_agg.
class RangeAggregate : public AggregateState {
 public:
  explicit RangeAggregate(bool intersect) : intersect_(intersect) {}

  SqlStatus Add(const Datum* args) override {
    if (!args[0].is_null()) AddSet(RangesOf(args[0]));
    return {};
  }
  SqlStatus Merge(const AggregateState& later) override {
    const RangeAggregate& other = SameState(this, later);
    if (other.seen_) AddSet(other.ranges_);
    return {};
  }
  SqlResult<Datum> Finish() override {
    return seen_ ? RangeDatum(NormalizeRanges(ranges_)) : Datum();
  }
  size_t memory_bytes() const override { return sizeof(*this) + ranges_.size() * sizeof(Range); }

 private:
  void AddSet(const RangeSet& set) {
    if (intersect_ && seen_) {
      ranges_ = IntersectRanges(ranges_, set);
    } else {
      ranges_.insert(ranges_.end(), set.begin(), set.end());
    }
    seen_ = true;
  }

  const bool intersect_;
  bool seen_ = false;
  std::vector<Range> ranges_;  // a union is sorted only when it is finished
};

}  // namespace

FunctionBody RangeConstructorBody(std::string_view source) {
  if (source == "range_constructor2" || source == "range_constructor3") return ConstructRange;
  if (source == "multirange_constructor2") return ConstructMultirangeOfArray;
  return source.starts_with("multirange_constructor") ? ConstructMultirange : nullptr;
}

void AddRangeAggregates(AggregateTable* table) {
  for (const TypeOid type : {oid::kAnyRange, oid::kAnyMultirange}) {
    table->Add<RangeAggregate, false>("range_agg", {type}, oid::kAnyMultirange).keeps_values = true;
    table->Add<RangeAggregate, true>("range_intersect_agg", {type}, type);
  }
}

void RegisterRangeFunctions(RegistryBuilder* b) {
  using namespace oid;
  for (const BuiltinRange& family : BuiltinRanges()) AddRangeConstructors(b, family);
  AddRangeFunctions(b, kAnyRange, "range");
  AddRangeFunctions(b, kAnyMultirange, "multirange");
  b->Add("range_merge", {kAnyRange, kAnyRange}, kAnyRange, MergeRanges);
  b->Add("range_merge", {kAnyMultirange}, kAnyRange, MergeRanges);
  b->Add("multirange", {kAnyRange}, kAnyMultirange, ConstructMultirange);
  b->Set(
      "unnest", {kAnyMultirange}, kAnyRange, SQL_ROWS {
        std::vector<Row> rows;
        for (const Range& range : RangesOf(call.args[0])) rows.push_back({RangeDatum({range})});
        return MakeFixedRows(std::move(rows));
      });
}

}  // namespace borealis::sql
