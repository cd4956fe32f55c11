// Changes of rows that wait to be applied. Internal to the executor.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "writer-node/executor/state.h"

namespace borealis::executor {

// A row before and after a change. An empty row stands for none; every table has a column.
struct RowChange {
  Row before;
  Row after;
};

// Rows that are locked, looked up and written together.
inline constexpr size_t kWriteBatchRows = 1024;

// Keeps the first batch as it is, and the others in a RowStore.
class ChangeList {
 public:
  explicit ChangeList(const ExecState* state) : rest_(state->work_memory(), state->context.space) {}

  SqlStatus Append(RowChange change);
  bool is_one_batch() const { return rest_.size() == 0; }
  SqlStatus ForEachBatch(const std::function<SqlStatus(std::span<const RowChange>)>& visit) const;

 private:
  std::vector<RowChange> first_;
  size_t first_bytes_ = 0;
  RowStore rest_;  // the old row, the new row, and the width of the old one
};

}  // namespace borealis::executor
