// The filters that hash joins pass down to the scans of their probe side. Internal to the executor.
//
// A filter only drops rows that its join would drop, so any operator may ignore it, for all rows or
// for some. Testing it cannot fail and runs no user code, so it may precede the conditions of
// row-level security.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "common/sql/batch/join_filter.h"
#include "common/sql/batch/row_batch.h"
#include "common/sql/expr.h"

namespace borealis::executor {

// Belongs to a hash join, which changes it only before it opens the side that it filters.
struct BuildKeys {
  sql::JoinFilter filter;
  uint64_t builds = 0;    // an operator that keeps filtered rows reads them again if this changes
  bool constant = false;  // it does not change with each opening of the join
};

struct PushedFilter {
  const BuildKeys* keys = nullptr;
  size_t slot = 0;  // in the rows of the operator that is given the filter

  PushedFilter At(size_t other_slot) const { return {keys, other_slot}; }
};

// Returns the slot of the column whose value the expression yields unchanged, if there is one.
std::optional<size_t> SlotOfPlainColumn(const sql::Expr& expr);

// Returns a filter of the integers at that slot of the rows.
sql::JoinFilter FilterOfColumn(const sql::RowArena& rows, size_t slot, size_t bytes_max);

// The filters of one scan. One that drops few rows is switched off, and tried again much later.
class ScanFilters {
 public:
  void Add(const PushedFilter& filter) { filters_.push_back({filter}); }
  bool empty() const { return filters_.empty(); }
  // Returns the slots of all filters, each once.
  std::vector<size_t> Slots() const;
  // Returns those that restrict their column.
  std::vector<sql::ColumnFilter> Current() const;

  // Announces so many rows. Returns whether any filter is switched on for them.
  bool Begin(size_t rows);
  // Returns whether the row may match all filters that are on.
  bool Passes(const sql::Datum* row) {
    for (Entry* entry : active_) {
      ++entry->tested;
      if (!entry->pushed.keys->filter.MayMatch(row[entry->pushed.slot])) return false;
      ++entry->passed;
    }
    return true;
  }

 private:
  struct Entry {
    PushedFilter pushed;
    size_t tested = 0, passed = 0;
    uint64_t off_until = 0;  // in terms of rows_
  };

  std::vector<Entry> filters_;  // complete before the first Begin()
  std::vector<Entry*> active_;  // the most selective first
  uint64_t rows_ = 0;
  uint64_t next_review_ = 0;
};

}  // namespace borealis::executor
