#include "storage-node/columns/block_filter.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "common/fragment/portable.h"
#include "common/sql/functions.h"

namespace borealis::columns {

BlockFilter::Conjunct::Conjunct(const sql::Expr* condition, fragment::Runner* runner)
    : expr(condition),
      filter(condition, runner->context(), [runner] { return runner->CheckCancel(); }) {
  AddSlots(*condition, &slots);
}

BlockFilter::BlockFilter(fragment::Runner* runner)
    : runner_(runner), decoded_(runner->fragment().columns.size()) {
  if (const sql::ExprPtr& filter = runner->fragment().filter) AddConjuncts(*filter);
}

void BlockFilter::AddConjuncts(const sql::Expr& condition) {
  if (condition.kind != sql::ExprKind::kAnd) {
    conjuncts_.emplace_back(&condition, runner_);
    return;
  }
  for (const sql::ExprPtr& arg : condition.args) AddConjuncts(*arg);
}

void BlockFilter::Bind(const SegmentView& view) {
  view_ = &view;
  blocks_ = 0;
  remaining_.clear();
  behind_barrier_ = false;
  std::vector<Predicate> parts;
  for (Conjunct& conjunct : conjuncts_) {
    std::optional<Predicate> part;
    if (!behind_barrier_) part = CompilePredicate(*conjunct.expr, view, runner_->context());
    // Later conditions would be tested on the values of hidden rows too, and a skipped segment,
    // which EXPLAIN counts, would tell that none of those passes.
    if (fragment::IsBarrier(*conjunct.expr) && !(part && part->is_always())) behind_barrier_ = true;
    if (part) {
      parts.push_back(std::move(*part));
      if (parts.back().is_never()) break;
    } else {
      remaining_.push_back(&conjunct);
    }
  }
  BindKeyFilters(&parts);
  parts.push_back(WithinTopBound());
  predicate_ = Predicate::All(std::move(parts));
  top_bound_ = Predicate::Always();
}

// Adds a predicate for the range of each filter's keys, which can rule out the whole segment.
void BlockFilter::BindKeyFilters(std::vector<Predicate>* parts) {
  early_filters_.clear();
  late_filters_.clear();
  for (const fragment::KeyFilter& filter : runner_->fragment().key_filters) {
    const Column& column = view_->column(filter.slot);
    const bool early = !behind_barrier_ && column.encoding() == Column::Encoding::kInteger;
    (early ? early_filters_ : late_filters_).push_back(&filter);
    if (!early) continue;
    const int64_t low = std::max(filter.keys.min(), column.min());
    const int64_t high = std::min(filter.keys.max(), column.max());
    const auto code = [&column](int64_t number) {
      return static_cast<uint64_t>(number) - static_cast<uint64_t>(column.min());
    };
    parts->push_back(low <= high ? Predicate::Range(column, code(low), code(high))
                                 : Predicate::Never());
  }
}

// Moves the rows that may match to the front, and returns their number.
size_t BlockFilter::KeepMatching(const fragment::KeyFilter& filter, size_t first_row,
                                 std::span<uint16_t> rows) const {
  const Column& column = view_->column(filter.slot);
  size_t kept = 0;
  if (column.encoding() != Column::Encoding::kInteger) {
    sql::Datum value;
    for (const uint16_t row : rows) {
      rows[kept] = row;
      kept += !column.Borrow(column.CodeAt(first_row + row), &value) || filter.keys.MayMatch(value);
    }
    return kept;
  }
  std::array<int64_t, kBlockRows> block;
  int64_t* const keys = block.data();
  uint16_t* const offsets = rows.data();
  LoadNumbers(column.CodesFrom(first_row), rows, column.min(), keys);
  const int64_t max = column.max();  // NULL is the number after it
  for (size_t i = 0; i < rows.size(); ++i) {
    offsets[kept] = offsets[i];
    kept += keys[i] <= max && filter.keys.MayContain(keys[i]);
  }
  return kept;
}

// Returns a predicate that holds at least for the rows that can still be among the top ones.
Predicate BlockFilter::WithinTopBound() const {
  const sql::Datum* const bound = runner_->top_bound();
  if (bound == nullptr || bound[0].is_null() || behind_barrier_) return Predicate::Always();
  const sql::Expr& key = *runner_->fragment().keys[0];
  const bool descending = runner_->fragment().order[0].descending;
  for (const sql::Function* function : sql::OperatorsNamed(descending ? ">=" : "<=")) {
    if (function->args.size() != 2 || std::ranges::count(function->args, key.type.oid) != 2)
      continue;
    std::vector<sql::ExprPtr> args, cases;
    args.push_back(sql::Clone(key));
    args.push_back(sql::MakeConst(key.type, bound[0]));
    cases.push_back(sql::MakeCall(function, std::move(args), {sql::oid::kBool}));
    if (runner_->fragment().order[0].nulls_first) {
      cases.push_back(sql::MakeUnary(sql::ExprKind::kIsNull, sql::Clone(key), {sql::oid::kBool}));
    }
    return CompilePredicate(*sql::MakeOr(std::move(cases)), *view_, runner_->context())
        .value_or(Predicate::Always());
  }
  return Predicate::Always();
}

sql::SqlResult<Selection> BlockFilter::Apply(size_t first_row, std::span<uint8_t> mask,
                                             uint16_t* out) {
  // The bound tightens fast at first, and then ever more slowly.
  if (std::has_single_bit(blocks_++)) top_bound_ = WithinTopBound();
  top_bound_.Apply(first_row, mask);
  predicate_.Apply(first_row, mask);
  size_t count = SelectRows(mask, out);
  for (const auto* filter : early_filters_) count = KeepMatching(*filter, first_row, {out, count});
  for (Conjunct* conjunct : remaining_) {
    SQL_ASSIGN_OR_RETURN(count, KeepPassing(conjunct, first_row, {out, count}));
  }
  for (const auto* filter : late_filters_) count = KeepMatching(*filter, first_row, {out, count});
  return Selection(out, count);
}

// Moves the rows that pass to the front, and returns their number.
sql::SqlResult<size_t> BlockFilter::KeepPassing(Conjunct* conjunct, size_t first_row,
                                                std::span<uint16_t> rows) {
  size_t kept = 0;
  for (size_t done = 0; done < rows.size(); done += decoded_.rows_max()) {
    const Selection some = rows.subspan(done, std::min(rows.size() - done, decoded_.rows_max()));
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch decoded,
                         view_->Decode(conjunct->slots, first_row, some, &decoded_));
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch passed, conjunct->filter.Apply(decoded));
    for (size_t i = 0, next = 0; next < passed.size(); ++i) {
      if (decoded[i] != passed[next]) continue;
      rows[kept++] = some[i];
      ++next;
    }
  }
  return kept;
}

}  // namespace borealis::columns
