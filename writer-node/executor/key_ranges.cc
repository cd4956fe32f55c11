#include "writer-node/executor/key_ranges.h"

#include <algorithm>

#include "writer-node/executor/yielding_sort.h"

namespace borealis::executor {
namespace {

struct BoundValue {
  Datum value;
  bool inclusive = true;
};

// The bounds of one column, in terms of its values.
struct ColumnBounds {
  std::optional<BoundValue> lower;
  std::optional<BoundValue> upper;
  bool restricts = false;  // there are conditions, so NULLs are left out
  bool empty = false;
};

// An integer beyond the column's type excludes either all values or none.
SqlStatus EvalBound(ExecState* state, const sql::KeyColumn& column,
                    const std::optional<planner::RangeBound>& bound, bool lower,
                    ColumnBounds* out) {
  if (!bound) return {};
  out->restricts = true;
  SQL_ASSIGN_OR_RETURN(Datum value, state->Eval(*bound->value));
  if (value.is_null()) {
    out->empty = true;
  } else if (FitsKeyColumn(column, value)) {
    (lower ? out->lower : out->upper) = BoundValue{std::move(value), bound->inclusive};
  } else {
    out->empty |= (value.int_value() > 0) == lower;
  }
  return {};
}

// All matches of a LIKE pattern start with what stands before its first wildcard.
void BoundByPattern(const Datum& pattern, ColumnBounds* out) {
  out->restricts = true;
  out->empty = pattern.is_null();
  if (out->empty) return;
  const std::string_view text = pattern.string_value();
  std::string prefix;
  for (size_t i = 0; i < text.size() && text[i] != '%' && text[i] != '_'; ++i) {
    if (text[i] == '\\' && ++i == text.size()) return;  // LIKE itself reports this
    prefix += text[i];
  }
  if (prefix.empty()) return;
  out->lower = BoundValue{Datum::String(prefix), true};
  out->upper = BoundValue{Datum::String(wire::PrefixEnd(prefix)), false};
}

SqlResult<ColumnBounds> EvalBounds(ExecState* state, std::span<const sql::KeyColumn> columns,
                                   const planner::IndexRange& conditions) {
  ColumnBounds out;
  if (conditions.equal.size() == columns.size()) return out;
  const sql::KeyColumn& column = columns[conditions.equal.size()];
  out.restricts = conditions.not_null;
  SQL_RETURN_IF_ERROR(EvalBound(state, column, conditions.lower, true, &out));
  SQL_RETURN_IF_ERROR(EvalBound(state, column, conditions.upper, false, &out));
  if (conditions.like_pattern != nullptr) {
    SQL_ASSIGN_OR_RETURN(const Datum pattern, state->Eval(*conditions.like_pattern));
    BoundByPattern(pattern, &out);
  }
  return out;
}

// Within one prefix of equal columns the next column's encodings are ordered, with all NULLs at one
// end.
KeyRange RangeOfValues(ByteView index_prefix, std::span<const sql::KeyColumn> columns,
                       const Row& equal, const ColumnBounds& bounds) {
  Bytes prefix(index_prefix);
  for (size_t i = 0; i < equal.size(); ++i) sql::EncodeKeyColumn(columns[i], equal[i], &prefix);
  KeyRange range{prefix, wire::PrefixEnd(prefix)};
  if (!bounds.restricts) return range;
  const sql::KeyColumn& column = columns[equal.size()];
  // Returns the first key with the value, or the first one after all that have it.
  const auto key_at = [&](const Datum& value, bool after) {
    Bytes key = prefix;
    sql::EncodeKeyColumn(column, value, &key);
    return after ? wire::PrefixEnd(key) : key;
  };
  (column.nulls_first ? range.start : range.end) = key_at(Datum(), column.nulls_first);
  const auto& first = column.descending ? bounds.upper : bounds.lower;
  const auto& last = column.descending ? bounds.lower : bounds.upper;
  if (first) range.start = key_at(first->value, !first->inclusive);
  if (last) range.end = key_at(last->value, last->inclusive);
  return range;
}

}  // namespace

bool FitsKeyColumn(const sql::KeyColumn& column, const Datum& value) {
  if (value.kind() != sql::DatumKind::kInt) return true;
  const sql::TypeOid type = sql::BaseType(column.type).oid;
  const int64_t number = value.int_value();
  if (type == sql::oid::kInt2) return number >= INT16_MIN && number <= INT16_MAX;
  return type != sql::oid::kInt4 || (number >= INT32_MIN && number <= INT32_MAX);
}

SqlStatus AppendKeyRanges(ExecState* state, const catalog::IndexCodec& index,
                          const planner::IndexRange& conditions, std::vector<KeyRange>* out,
                          size_t skipped) {
  const auto columns = std::span(index.columns()).subspan(skipped);
  Row equal(conditions.equal.size());
  for (size_t i = 0; i < equal.size(); ++i) {
    if (conditions.equal[i] == nullptr || conditions.is_null[i]) continue;
    SQL_ASSIGN_OR_RETURN(equal[i], state->Eval(*conditions.equal[i]));
    if (equal[i].is_null() || !FitsKeyColumn(columns[i], equal[i])) return {};
  }
  SQL_ASSIGN_OR_RETURN(const ColumnBounds bounds, EvalBounds(state, columns, conditions));
  if (bounds.empty) return {};
  const auto append = [&] {
    KeyRange range = RangeOfValues(index.prefix(), columns, equal, bounds);
    if (range.start < range.end) out->push_back(std::move(range));
  };
  if (conditions.any_position < 0) append();
  const auto position = static_cast<size_t>(conditions.any_position);
  for (const sql::ExprPtr& expr : conditions.any) {
    SQL_ASSIGN_OR_RETURN(const Datum item, state->Eval(*expr));
    if (item.is_null()) continue;
    const std::span<const Datum> values =
        conditions.any_is_array ? std::span(item.array_value().elements) : std::span(&item, 1);
    for (const Datum& value : values) {
      SQL_RETURN_IF_ERROR(state->CheckCancel());
      if (value.is_null() || !FitsKeyColumn(columns[position], value)) continue;
      equal[position] = value;
      append();
    }
  }
  return {};
}

void NormalizeKeyRanges(std::vector<KeyRange>* ranges) {
  if (ranges->size() < 2) return;
  YieldingSort(ranges, [](const KeyRange& a, const KeyRange& b) { return a.start < b.start; });
  std::vector<KeyRange> joined;
  for (KeyRange& range : *ranges) {
    if (joined.empty() || joined.back().end < range.start) {
      joined.push_back(std::move(range));
    } else if (joined.back().end < range.end) {
      joined.back().end = std::move(range.end);
    }
  }
  *ranges = std::move(joined);
}

}  // namespace borealis::executor
