// The base of the operators for INSERT, UPDATE, DELETE and MERGE. Internal to the executor.
//
// Each reads all rows of its child first, so that a statement never sees its own changes, and
// changes the table when it is opened. RETURNING's rows are kept and handed out afterwards. What
// concerns other rows and tables is left to StatementChanges::Finish(), which Execution calls.
#pragma once

#include <vector>

#include "writer-node/executor/change_targets.h"

namespace borealis::executor {

class DmlOp : public Operator {
 public:
  DmlOp(ExecState* state, const planner::DmlNode& node);
  SqlStatus Open() final;
  SqlResult<bool> Next(Row* row) final;

 protected:
  // Changes the table for the child's rows, and calls Return() for each change.
  virtual SqlStatus Run(const Spool& inputs) = 0;

  const catalog::TableDescriptor& table() const { return *node_.table; }
  // Returns the delete of the target's row that a row of the child has.
  SqlResult<PlacedChange> OldRow(const Row& input);
  // Returns whether another part of the statement has changed the row under this key.
  SqlResult<bool> ChangedByOtherPart(const Bytes& key) const;
  // Computes the assigned columns of `row`, which is one of `target`, from `input`.
  SqlStatus Assign(const planner::Assignments& set, const Row& input, const ChangeTarget& target,
                   Row* row);
  // Fires the statement's BEFORE triggers.
  SqlStatus BeginChanges();
  // Fires BEFORE ROW and INSTEAD OF triggers, then completes and checks the new row, if there is
  // one. Returns false if the row is to be skipped.
  SqlResult<bool> Prepare(PlacedChange* change, bool may_move = true);
  // Does the same without the check options of views, which CheckViews() applies.
  SqlResult<bool> PrepareForTable(PlacedChange* change, bool may_move = true);
  SqlStatus CheckViews(const PlacedChange& change);
  // `row` is one of the named table.
  SqlStatus CheckPolicies(binder::PolicyCheck::Moment moment, const Row& row);
  // Counts a changed row, and keeps what RETURNING says of it. `xmax` is that of an upserted row.
  SqlStatus Return(const PlacedChange& change, const Row& input, uint32_t xmax = 0);

  ExecState* const state_;
  const planner::DmlNode& node_;
  ChangeTargets targets_;
  // Code of the statement may look at the table, so each row is written before the next is
  // computed.
  bool row_by_row_ = false;

 private:
  OperatorPtr child_;
  const bool counts_;  // this is the statement itself, not an item of its WITH
  RowQueue returned_;
};

// Returns the node of the statement itself; null if that is a query.
const planner::DmlNode* MainDmlNode(const planner::Plan& plan);

OperatorPtr BuildInsert(ExecState* state, const planner::Insert& node);
OperatorPtr BuildUpdate(ExecState* state, const planner::Update& node);
OperatorPtr BuildDelete(ExecState* state, const planner::Delete& node);
OperatorPtr BuildMerge(ExecState* state, const planner::Merge& node);

}  // namespace borealis::executor
