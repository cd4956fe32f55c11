// Reads the rows of a child operator in the way that suits its parent. Internal to the executor.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "writer-node/executor/state.h"

namespace borealis::executor {

// Each method returns the next rows, and none at the end. They are valid until the next call.
class OperatorInput {
 public:
  OperatorInput(ExecState* state, const planner::PlanNode& node)
      : OperatorInput(state, Build(state, node)) {}
  OperatorInput(ExecState* state, OperatorPtr source) : state_(state), source_(std::move(source)) {}

  Operator& source() const { return *source_; }
  SqlStatus Open();
  // Passes Operator::ExpectRows() on. Stream() then never reads ahead, so no row beyond a LIMIT can
  // raise an error.
  void ExpectRows(size_t rows) {
    stops_early_ = true;
    source_->ExpectRows(rows);
  }

  // Reads up to `rows_max` rows one at a time, or fewer if they are large.
  SqlResult<sql::RowBatch> Gather(size_t rows_max);
  // Reads a batch if `many`, which requires ExecState::allows_batches(), and else one row.
  SqlResult<sql::RowBatch> Read(bool many);
  // Reads the first rows singly and then batches, for a parent that may stop at any time.
  SqlResult<sql::RowBatch> Stream();

 private:
  ExecState* const state_;
  const OperatorPtr source_;
  std::vector<Row> rows_;  // they keep their storage from call to call
  std::vector<const Datum*> values_;
  size_t gathered_ = 0;  // since Open()
  bool in_batches_ = false;
  bool ended_ = false;
  bool stops_early_ = false;
};

// Returns whether the node, which may be null, leaves this slot NULL because nobody needs it.
bool LeavesSlotNull(const planner::PlanNode* node, size_t slot);

// Sets slots[i] for each slot i that the expression reads, also through its sub-selects.
void MarkSlotsRead(const planner::Plan& plan, const sql::Expr& expr, std::vector<bool>* slots);

}  // namespace borealis::executor
