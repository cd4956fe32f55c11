#include "writer-node/executor/change_list.h"

#include <iterator>
#include <utility>

namespace borealis::executor {

SqlStatus ChangeList::Append(RowChange change) {
  if (first_.size() < kWriteBatchRows && first_bytes_ < kBatchBytes) {
    first_bytes_ += MemoryOf(change.before) + MemoryOf(change.after);
    first_.push_back(std::move(change));
    return {};
  }
  Row row = std::move(change.before);
  const size_t width = row.size();
  row.reserve(width + change.after.size() + 1);
  std::move(change.after.begin(), change.after.end(), std::back_inserter(row));
  row.push_back(Datum::Int(static_cast<int64_t>(width)));
  return rest_.Append(std::move(row));
}

SqlStatus ChangeList::ForEachBatch(
    const std::function<SqlStatus(std::span<const RowChange>)>& visit) const {
  SQL_RETURN_IF_ERROR(visit(first_));
  return rest_.ForEachBatch(0, rest_.size(), kWriteBatchRows, [&](std::vector<Row>& rows) {
    std::vector<RowChange> changes;
    changes.reserve(rows.size());
    for (Row& row : rows) {
      const int64_t width = row.back().int_value();
      Row after(std::make_move_iterator(row.begin() + width),
                std::make_move_iterator(row.end() - 1));
      row.resize(static_cast<size_t>(width));
      changes.push_back({std::move(row), std::move(after)});
    }
    return visit(changes);
  });
}

}  // namespace borealis::executor
