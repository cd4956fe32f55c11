// The insert path for rows that come in batches from outside a plan: COPY. Internal to the
// executor.
#pragma once

#include <span>

#include "writer-node/executor/state.h"

namespace borealis::executor {

// Its user calls StatementChanges::Finish() after the last batch.
class RowInserter {
 public:
  virtual ~RowInserter() = default;
  // Fire the statement's BEFORE triggers, and queue its AFTER triggers.
  virtual SqlStatus BeginInserts() = 0;
  virtual SqlStatus EndInserts() = 0;
  // Inserts a row for each of the inputs, which stand for rows of the insert's child.
  virtual SqlStatus InsertBatch(std::span<const Row> inputs) = 0;
  // Returns the position of the input that InsertBatch() failed at.
  virtual size_t failed_at() const = 0;
  // Returns the row, with its defaults, whose partition has failed InsertBatch(); else an empty
  // one. If it is set before a batch, it stands for the first input, whose defaults are not
  // computed.
  virtual Row& unplaced_row() = 0;
};

std::unique_ptr<RowInserter> MakeRowInserter(ExecState* state, const planner::Insert& node);

}  // namespace borealis::executor
