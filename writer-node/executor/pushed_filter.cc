#include "writer-node/executor/pushed_filter.h"

#include <algorithm>

#include "common/sql/batch/program.h"
#include "common/sql/functions.h"

namespace borealis::executor {

std::optional<size_t> SlotOfPlainColumn(const sql::Expr& expr) {
  const sql::Expr& inner = sql::Unwrapped(expr);
  if (inner.kind == sql::ExprKind::kColumn) return inner.slot;
  if (inner.kind != sql::ExprKind::kCall || !inner.is_cast || inner.routine != nullptr ||
      inner.args.size() != 1) {
    return std::nullopt;
  }
  const sql::TypeOid from = inner.args[0]->type.oid, to = inner.type.oid;
  const bool widens =
      (from == sql::oid::kInt2 && to == sql::oid::kInt4) ||
      ((from == sql::oid::kInt2 || from == sql::oid::kInt4) && to == sql::oid::kInt8);
  return widens ? SlotOfPlainColumn(*inner.args[0]) : std::nullopt;
}

sql::JoinFilter FilterOfColumn(const sql::RowArena& rows, size_t slot, size_t bytes_max) {
  int64_t min = INT64_MAX, max = INT64_MIN;
  for (size_t i = 0; i < rows.size(); ++i) {
    if (rows[i][slot].is_null()) continue;
    min = std::min(min, rows[i][slot].int_value());
    max = std::max(max, rows[i][slot].int_value());
  }
  sql::JoinFilter filter(min, std::max(min, max), rows.size(), bytes_max);
  for (size_t i = 0; i < rows.size(); ++i) {
    if (!rows[i][slot].is_null()) filter.Add(rows[i][slot].int_value());
  }
  return filter;
}

std::vector<size_t> ScanFilters::Slots() const {
  std::vector<size_t> slots;
  for (const Entry& entry : filters_) {
    if (std::ranges::count(slots, entry.pushed.slot) == 0) slots.push_back(entry.pushed.slot);
  }
  return slots;
}

std::vector<sql::ColumnFilter> ScanFilters::Current() const {
  std::vector<sql::ColumnFilter> current;
  for (const Entry& entry : filters_) {
    const sql::JoinFilter& filter = entry.pushed.keys->filter;
    if (filter.restricts()) current.push_back({entry.pushed.slot, &filter});
  }
  return current;
}

bool ScanFilters::Begin(size_t rows) {
  constexpr uint64_t kRowsPerReview = 2048, kRowsOff = 32768;
  constexpr size_t kTestedMin = 512;
  constexpr double kPassingMax = 0.75;
  rows_ += rows;
  if (rows_ < next_review_) return !active_.empty();
  next_review_ = rows_ + kRowsPerReview;
  const auto passing = [](const Entry* entry) {
    return static_cast<double>(entry->passed + 1) / static_cast<double>(entry->tested + 2);
  };
  active_.clear();
  for (Entry& entry : filters_) {
    if (entry.tested >= kTestedMin) {
      const bool useless = passing(&entry) > kPassingMax;
      if (useless) entry.off_until = rows_ + kRowsOff;
      entry.tested = useless ? 0 : entry.tested / 2;
      entry.passed = useless ? 0 : entry.passed / 2;
    }
    if (entry.off_until <= rows_) active_.push_back(&entry);
  }
  std::ranges::sort(active_, {}, passing);
  return !active_.empty();
}

}  // namespace borealis::executor
