#include "storage-node/columns/accumulators.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/sql/numbers/small_numeric.h"

namespace borealis::columns {
namespace {

// Consecutive rows of one group use different cells, so that an addition need not wait for the
// last.
constexpr uint32_t kLanes = 4;

std::optional<Fold> FoldOf(std::string_view aggregate) {
  if (aggregate == "count") return Fold::kCount;
  if (aggregate == "sum" || aggregate == "avg") return Fold::kSum;
  if (aggregate == "min") return Fold::kMin;
  return aggregate == "max" ? std::optional(Fold::kMax) : std::nullopt;
}

int64_t NeutralOf(Fold fold) {
  return fold == Fold::kMin ? INT64_MAX : fold == Fold::kMax ? INT64_MIN : 0;
}

int64_t FoldLanes(Fold fold, const int64_t* lanes) {
  if (fold == Fold::kMin) return *std::min_element(lanes, lanes + kLanes);
  if (fold == Fold::kMax) return *std::max_element(lanes, lanes + kLanes);
  int64_t sum = 0;
  for (uint32_t lane = 0; lane < kLanes; ++lane) sum += lanes[lane];
  return sum;
}

}  // namespace

std::optional<Accumulators> Accumulators::Make(const SegmentView& view, fragment::Runner* runner,
                                               bool other_rows) {
  Accumulators made(view, runner);
  for (const fragment::Call& call : runner->fragment().calls) {
    if (!made.AddCall(call, other_rows)) return std::nullopt;
  }
  return made;
}

bool Accumulators::AddCall(const fragment::Call& call, bool other_rows) {
  const std::optional<Fold> fold = FoldOf(call.aggregate->name);
  if (!fold) return false;
  Total total{*fold};
  const sql::Expr* const arg = call.args.empty() ? nullptr : call.args[0].get();
  const bool numeric = arg != nullptr && arg->type.oid == sql::oid::kNumeric;
  if (arg != nullptr && (*fold != Fold::kCount || arg->kind != sql::ExprKind::kColumn)) {
    const std::optional<size_t> step = arithmetic_.Add(*arg);
    if (!step) return false;
    const Arithmetic::Step& bounds = arithmetic_.step(*step);
    const int64_t limit = INT64_MAX / static_cast<int64_t>(view_->rows());
    if (*fold == Fold::kSum && (bounds.max > limit || bounds.min < -limit)) return false;
    // Of 1.0 and 1.00, min and max return the later one, and Flush() comes out of turn.
    if ((*fold == Fold::kMin || *fold == Fold::kMax) && numeric && other_rows) return false;
    if (*fold != Fold::kCount) total.step = *step;
  }
  const std::optional<size_t> subset = SubsetFor(call);
  if (!subset) return false;
  std::vector<Total>& totals = subsets_[*subset].totals;
  const auto same = std::ranges::find_if(totals, [&total](const Total& known) {
    return known.fold == total.fold && known.step == total.step;
  });
  sources_.push_back({*subset, static_cast<size_t>(same - totals.begin()), numeric});
  if (same == totals.end()) totals.push_back(std::move(total));
  return true;
}

std::optional<size_t> Accumulators::SubsetFor(const fragment::Call& call) {
  std::vector<Predicate> parts;
  if (call.filter != nullptr) {
    std::optional<Predicate> filter = CompilePredicate(*call.filter, *view_, runner_->context());
    if (!filter) return std::nullopt;
    parts.push_back(std::move(*filter));
  }
  if (!call.args.empty()) parts.push_back(WithoutNulls(*call.args[0], *view_));
  Predicate keep = Predicate::All(std::move(parts));
  for (size_t i = 0; keep.is_always() && i < subsets_.size(); ++i) {
    if (subsets_[i].keep.is_always()) return i;
  }
  subsets_.push_back({std::move(keep), {Total{}}});
  return subsets_.size() - 1;
}

void Accumulators::Add(size_t first_row, Selection rows, const uint32_t* numbers, uint32_t size) {
  arithmetic_.Run(first_row, rows);
  for (Subset& subset : subsets_) AddToSubset(&subset, first_row, rows, numbers, size);
}

// Rows outside the subset go to combination 0, which is never read.
void Accumulators::AddToSubset(Subset* subset, size_t first_row, Selection rows,
                               const uint32_t* numbers, uint32_t size) {
  std::array<uint32_t, kBlockRows> block;
  uint32_t* const slots = block.data();
  AssignLanes({numbers, rows.size()}, kLanes, slots);
  if (!subset->keep.is_always()) {
    std::array<uint8_t, kBlockRows> mask;
    mask.fill(1);
    subset->keep.Apply(first_row, {mask.data(), size_t{rows.back()} + 1});
    for (size_t i = 0; i < rows.size(); ++i) slots[i] = mask[rows[i]] != 0 ? slots[i] : i % kLanes;
  }
  for (Total& total : subset->totals) {
    total.cells.resize((size_t{size} + 1) * kLanes, NeutralOf(total.fold));
    FoldInto(total.fold, {slots, rows.size()}, arithmetic_.values(total.step), total.cells.data());
  }
}

sql::SqlStatus Accumulators::Flush(std::span<const uint32_t> groups) {
  for (uint32_t number = 1; number <= groups.size(); ++number) {
    for (size_t call = 0; call < sources_.size(); ++call) {
      const sql::Datum saved = SavedState(sources_[call], number);
      if (saved.is_null()) continue;
      SQL_RETURN_IF_ERROR(runner_->MergeSaved(groups[number - 1], call, saved));
    }
  }
  return {};
}

// Returns a state as in docs/formats/fragments.md, or NULL if the call has seen no row.
sql::Datum Accumulators::SavedState(const Source& source, uint32_t number) const {
  const std::vector<Total>& totals = subsets_[source.subset].totals;
  const Total& total = totals[source.total];
  const int64_t count = FoldLanes(Fold::kCount, &totals[0].cells[number * kLanes]);
  if (count == 0) return {};
  if (total.fold == Fold::kCount) return sql::Datum::Int(count);
  const int64_t units = FoldLanes(total.fold, &total.cells[number * kLanes]);
  if (total.fold != Fold::kSum && !source.numeric) return sql::Datum::Int(units);
  sql::Datum value = sql::SmallNumeric{units, arithmetic_.step(total.step).scale}.ToDatum();
  if (total.fold != Fold::kSum) return value;
  return sql::Datum::Record(nullptr, {sql::Datum::Int(count), std::move(value)});
}

}  // namespace borealis::columns
