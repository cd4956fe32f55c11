#include "storage-node/columns/accumulators.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/fragment/portable.h"
#include "common/sql/numbers/small_numeric.h"

namespace borealis::columns {
namespace {

// Consecutive rows of one group use different cells, so that an addition need not wait for the
// last.
constexpr uint32_t kLanes = 4;
constexpr size_t kBranchesMax = 8;  // of a CASE
constexpr size_t kTotalsBytesMax = 16u << 20;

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
  for (size_t call = 0; call < runner->fragment().calls.size(); ++call) {
    if (!made.AddCall(call, other_rows)) return std::nullopt;
  }
  return made;
}

bool Accumulators::AddCall(size_t index, bool other_rows) {
  const fragment::Call& call = runner_->fragment().calls[index];
  const std::optional<Fold> fold = FoldOf(call.aggregate->name);
  if (!fold || fragment::AddsFloats(*call.aggregate)) return false;
  const sql::Expr* const arg = call.args.empty() ? nullptr : call.args[0].get();
  const bool by_cases = arg != nullptr && arg->kind == sql::ExprKind::kCase;
  // Of 1.0 and 1.00, min and max return the later one, and Flush() comes out of turn.
  if ((*fold == Fold::kMin || *fold == Fold::kMax) && arg->type.oid == sql::oid::kNumeric &&
      (other_rows || by_cases)) {
    return false;
  }
  if (!by_cases) return AddSource(index, *fold, arg, std::nullopt);
  // Each branch gets totals of its own, because the scale of a sum depends on which were taken.
  const size_t branches = (arg->args.size() + 1) / 2;
  if (branches > kBranchesMax) return false;
  for (size_t branch = 0; branch < branches; ++branch) {
    const sql::Expr& result = *arg->args[std::min(2 * branch + 1, arg->args.size() - 1)];
    if (result.kind == sql::ExprKind::kConst && result.value.is_null()) continue;
    if (!AddSource(index, *fold, &result, branch)) return false;
  }
  return true;
}

bool Accumulators::AddSource(size_t index, Fold fold, const sql::Expr* arg,
                             std::optional<size_t> branch) {
  Total total{fold};
  if (arg != nullptr && (fold != Fold::kCount || arg->kind != sql::ExprKind::kColumn)) {
    const std::optional<size_t> step = arithmetic_.Add(*arg);
    if (!step) return false;
    const Arithmetic::Step& bounds = arithmetic_.step(*step);
    const int64_t limit = INT64_MAX / static_cast<int64_t>(view_->rows());
    if (fold == Fold::kSum && (bounds.max > limit || bounds.min < -limit)) return false;
    if (fold != Fold::kCount) total.step = *step;
  }
  std::optional<Predicate> rows = RowsOf(runner_->fragment().calls[index], branch);
  if (!rows) return false;
  std::vector<Predicate> parts;
  parts.push_back(std::move(*rows));
  if (arg != nullptr) parts.push_back(WithoutNulls(*arg, *view_));
  Predicate keep = Predicate::All(std::move(parts));

  auto subset = std::ranges::find_if(subsets_, [&keep](const Subset& known) {
    return keep.is_always() && known.keep.is_always();
  });
  if (subset == subsets_.end()) subset = subsets_.insert(subset, {std::move(keep), {Total{}}});
  std::vector<Total>& totals = subset->totals;
  const auto same = std::ranges::find_if(totals, [&total](const Total& known) {
    return known.fold == total.fold && known.step == total.step;
  });
  sources_.push_back({index, static_cast<size_t>(subset - subsets_.begin()),
                      static_cast<size_t>(same - totals.begin()),
                      arg != nullptr && arg->type.oid == sql::oid::kNumeric});
  if (same == totals.end()) totals.push_back(std::move(total));
  return true;
}

// Returns the predicate of the rows that pass the call's FILTER and take that branch of its CASE.
std::optional<Predicate> Accumulators::RowsOf(const fragment::Call& call,
                                              std::optional<size_t> branch) const {
  std::vector<Predicate> parts;
  const auto add = [&](const sql::Expr& condition, bool holds) {
    std::optional<Predicate> part = CompilePredicate(condition, *view_, runner_->context());
    if (part) parts.push_back(holds ? std::move(*part) : Predicate::Except(std::move(*part)));
    return part.has_value();
  };
  if (call.filter != nullptr && !add(*call.filter, true)) return std::nullopt;
  for (size_t i = 0; branch && i <= *branch && 2 * i + 1 < call.args[0]->args.size(); ++i) {
    if (!add(*call.args[0]->args[2 * i], i == *branch)) return std::nullopt;
  }
  return Predicate::All(std::move(parts));
}

bool Accumulators::HasRoomFor(size_t combinations) const {
  size_t totals = 0;
  for (const Subset& subset : subsets_) totals += subset.totals.size();
  return totals * combinations * kLanes * sizeof(int64_t) <= kTotalsBytesMax;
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
    if (groups[number - 1] == sql::KeyTable::kAbsent) continue;
    for (const Source& source : sources_) {
      const sql::Datum saved = SavedState(source, number);
      if (saved.is_null()) continue;
      SQL_RETURN_IF_ERROR(runner_->MergeSaved(groups[number - 1], source.call, saved));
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
