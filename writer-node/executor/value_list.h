// Tuples of column values that a constraint has to check. Internal to the executor.
#pragma once

#include <memory>
#include <utility>

#include "writer-node/executor/spilling_sets.h"

namespace borealis::executor {

// Tuples that are checked together.
inline constexpr size_t kCheckBatchRows = 8192;

// Keeps the tuples in the order of their arrival, and spills. Costs nothing while it is empty.
class ValueList {
 public:
  SqlStatus Add(const ExecState& state, Row values) {
    if (rows_ == nullptr) {
      rows_ = std::make_unique<RowStore>(state.work_memory(), state.context.space);
    }
    return rows_->Append(std::move(values));
  }

  // Adds the tuple unless an identical one was added in this way.
  SqlStatus AddDistinct(const ExecState& state, Row values) {
    if (seen_ == nullptr) seen_ = std::make_unique<KeySet>(state);
    Bytes encoded;
    SerializeRow(values, &encoded);
    SQL_ASSIGN_OR_RETURN(const bool is_new, seen_->Insert(encoded));
    return is_new ? Add(state, std::move(values)) : SqlStatus();
  }

  size_t size() const { return rows_ == nullptr ? 0 : rows_->size(); }
  bool empty() const { return size() == 0; }
  SqlStatus ForEachBatch(const RowStore::BatchVisitor& visit) const {
    return ForEachBatch(0, size(), visit);
  }
  SqlStatus ForEachBatch(size_t begin, size_t end, const RowStore::BatchVisitor& visit) const {
    return begin == end ? SqlStatus() : rows_->ForEachBatch(begin, end, kCheckBatchRows, visit);
  }

 private:
  std::unique_ptr<RowStore> rows_;
  std::unique_ptr<KeySet> seen_;
};

}  // namespace borealis::executor
