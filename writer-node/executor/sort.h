// ORDER BY: of a query's rows, and of what an aggregate is called with. Internal to the
// executor.
#pragma once

#include <optional>

#include "common/sql/batch/value_order.h"
#include "writer-node/executor/state.h"

namespace borealis::executor {

// The order of rows by their sort keys.
class RowLess {
 public:
  // As many types as a row has values.
  RowLess(const std::vector<planner::SortKey>& keys, const std::vector<sql::Type>& types);
  int Compare(const Datum* a, const Datum* b) const {
    for (const Key& key : keys_) {
      const Datum &x = a[key.slot], &y = b[key.slot];
      if (x.is_null() || y.is_null()) {
        if (x.is_null() != y.is_null()) return x.is_null() == key.nulls_first ? -1 : 1;
      } else if (const int order = key.order.Compare(x, y); order != 0) {
        return key.descending ? -order : order;
      }
    }
    return 0;
  }
  int Compare(const Row& a, const Row& b) const { return Compare(a.data(), b.data()); }
  bool operator()(const Row& a, const Row& b) const { return Compare(a, b) < 0; }
  // Returns a number such that of two rows with different numbers, the lesser has the lesser one;
  // none if the row has no such number.
  std::optional<uint64_t> PrefixOf(const Row& row) const;

 private:
  struct Key {
    size_t slot = 0;
    sql::ValueOrder order;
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
// Returns how many of the first rows the parent of a sort may read; SIZE_MAX without a limit.
SqlResult<size_t> EvalRowsToKeep(ExecState* state, const planner::Sort& node);

}  // namespace borealis::executor
