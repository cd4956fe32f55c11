// Merges the rows that have changed since a segment was built into a scan of it.
#pragma once

#include <span>
#include <vector>

#include "common/fragment/runner.h"
#include "storage-node/columns/change_log.h"
#include "storage-node/columns/segment.h"

namespace borealis::columns {

// Turns on a planted bug (docs/design/planted-bugs.md): deleted rows stay in their segments. Only a
// test build reads it, and it must be set before any scan.
inline bool planted_missed_deletes = false;

// Each change hides the segment's row of its key, if there is one. Unless it is a delete, its row
// goes to the runner as rows of the store do, at its place in the order of keys. Serves one scan of
// one segment, and borrows the runner and the changes' bytes.
class ChangedRows {
 public:
  // Requires one change for each key, in key order.
  ChangedRows(const KeyList& keys, const std::vector<Change>& changes, fragment::Runner* runner);

  // Returns whether the runner is to get any rows.
  bool has_rows() const { return !rows_.empty(); }
  // Clears the mask of the hidden rows of a block. Requires blocks in ascending order.
  void Hide(size_t first_row, std::span<uint8_t> mask);
  // Returns the first row of the segment before which AddBefore() has something to add.
  size_t next_row() const { return added_ < rows_.size() ? precedes_[added_] : SIZE_MAX; }
  // Gives the runner the remaining rows whose keys are below that of a row of the segment.
  sql::SqlStatus AddBefore(size_t row);

 private:
  fragment::Runner* const runner_;
  std::vector<size_t> hidden_;  // rows of the segment, ascending
  std::vector<ByteView> rows_;
  std::vector<size_t> precedes_;  // for each of rows_, the segment's first row with a greater key
  size_t hidden_passed_ = 0;
  size_t added_ = 0;
};

}  // namespace borealis::columns
