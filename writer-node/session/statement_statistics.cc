#include "writer-node/session/statement_statistics.h"

#include <algorithm>

namespace borealis::session {
namespace {

// Chan, Golub and LeVeque's formula for the variance of two samples together.
void AddStatementRow(const catalog::StatementRow& more, catalog::StatementRow* row) {
  const auto a = static_cast<double>(row->calls);
  const auto b = static_cast<double>(more.calls);
  const double between = more.total_ms / b - row->total_ms / a;
  row->squared_deviations += more.squared_deviations + between * between * a * b / (a + b);
  row->calls += more.calls;
  row->rows += more.rows;
  row->total_ms += more.total_ms;
  row->min_ms = std::min(row->min_ms, more.min_ms);
  row->max_ms = std::max(row->max_ms, more.max_ms);
}

}  // namespace

void StatementStatistics::Record(catalog::Oid role, catalog::Oid database,
                                 const NormalizedQuery& query, double milliseconds, int64_t rows) {
  catalog::StatementRow call{.role = role,
                             .database = database,
                             .id = query.id,
                             .calls = 1,
                             .rows = rows,
                             .total_ms = milliseconds,
                             .min_ms = milliseconds,
                             .max_ms = milliseconds};
  const Key key{query.id, role, database};
  if (const auto found = entries_.find(key); found != entries_.end()) {
    return AddStatementRow(call, &found->second);
  }
  if (entries_.size() >= kEntriesMax) DropLeastCalled();
  call.query = query.text;
  entries_.emplace(key, std::move(call));
}

void StatementStatistics::DropLeastCalled() {
  std::vector<std::pair<int64_t, Key>> by_calls;
  by_calls.reserve(entries_.size());
  for (const auto& [key, row] : entries_) by_calls.emplace_back(row.calls, key);
  const auto end = by_calls.begin() + kEntriesMax / 10;
  std::nth_element(by_calls.begin(), end, by_calls.end());
  for (auto it = by_calls.begin(); it != end; ++it) entries_.erase(it->second);
}

void StatementStatistics::Reset(const StatementFilter& filter) {
  std::erase_if(entries_, [&](const auto& entry) {
    const catalog::StatementRow& row = entry.second;
    return (filter.role == 0 || filter.role == row.role) &&
           (filter.database == 0 || filter.database == row.database) &&
           (filter.id == 0 || filter.id == row.id);
  });
}

std::vector<catalog::StatementRow> StatementStatistics::Rows() const {
  std::vector<catalog::StatementRow> rows;
  rows.reserve(entries_.size());
  for (const auto& [key, row] : entries_) rows.push_back(row);
  return rows;
}

std::vector<catalog::StatementRow> MergeStatementRows(std::vector<catalog::StatementRow> rows) {
  const auto key = [](const catalog::StatementRow& row) {
    return std::tuple(row.id, row.role, row.database);
  };
  std::ranges::sort(rows, {}, key);
  std::vector<catalog::StatementRow> merged;
  for (catalog::StatementRow& row : rows) {
    if (!merged.empty() && key(merged.back()) == key(row)) {
      AddStatementRow(row, &merged.back());
    } else {
      merged.push_back(std::move(row));
    }
  }
  return merged;
}

}  // namespace borealis::session
