// ORDER BY: of a query's rows, and of what an aggregate is called with. Internal to the
// executor.
#pragma once

#include <optional>

#include "writer-node/executor/state.h"

namespace borealis::executor {

// The order of rows by their sort keys.
class RowLess {
 public:
  // As many types as a row has values.
  RowLess(const std::vector<planner::SortKey>& keys, const std::vector<sql::Type>& types);
  int Compare(const Row& a, const Row& b) const;
  bool operator()(const Row& a, const Row& b) const { return Compare(a, b) < 0; }

 private:
  struct Key {
    size_t slot = 0;
    sql::Type type;
    bool descending = false;
    bool nulls_first = false;
  };
  std::vector<Key> keys_;
};

// Returns ascending keys for the slots.
std::vector<planner::SortKey> KeysOfSlots(const std::vector<int>& slots);

// Stable. Other sessions have their turns meanwhile. After an error (57014) rows are missing.
SqlStatus SortRows(ExecState* state, const RowLess& less, std::vector<Row>* rows);

// Returns the value of LIMIT or OFFSET; none for NULL. 2201W and 2201X if it is negative.
SqlResult<std::optional<int64_t>> EvalCount(ExecState* state, const sql::ExprPtr& expr, bool limit);

}  // namespace borealis::executor
