// Sorts rows that are in the order of their first keys already, a few groups of those at a time.
#include <algorithm>

#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/sorter.h"

namespace borealis::executor {
namespace {

class IncrementalSortOp final : public Operator {
 public:
  IncrementalSortOp(ExecState* state, const planner::Sort& node)
      : state_(state),
        node_(node),
        input_(state, *node.child),
        presorted_({node.keys.begin(), node.keys.begin() + static_cast<ptrdiff_t>(node.presorted)},
                   TypesOf(node.child->columns)),
        sorter_(state, RowLess(node.keys, TypesOf(node.child->columns))) {}

  SqlStatus Open() override {
    SQL_ASSIGN_OR_RETURN(wanted_, EvalRowsToKeep(state_, node_));
    if (wanted_ < SIZE_MAX) ExpectRows(wanted_);
    sorter_.Reset();
    unread_ = {};
    input_done_ = false;
    return input_.Open();
  }

  SqlResult<bool> Next(Row* row) override {
    while (wanted_ > 0) {
      SQL_ASSIGN_OR_RETURN(const bool more, sorter_.Next(row));
      if (more) {
        wanted_ -= wanted_ < SIZE_MAX ? 1 : 0;
        return true;
      }
      if (input_done_) break;
      SQL_RETURN_IF_ERROR(SortNextGroups());
    }
    return false;
  }

  void ExpectRows(size_t rows) override { input_.ExpectRows(rows + 1); }

 private:
  // Small groups are sorted together, as each sort has a cost of its own.
  static constexpr size_t kRowsMin = 32;

  SqlStatus SortNextGroups() {
    const size_t width = node_.child->columns.size();
    const size_t rows_min = std::min(wanted_, kRowsMin);
    sorter_.Reset(wanted_);
    for (size_t count = 0;; unread_ = unread_.subspan(1)) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      if (unread_.empty()) {
        SQL_ASSIGN_OR_RETURN(unread_, input_.Stream());
        input_done_ = unread_.empty();
        if (input_done_) break;
      }
      const Datum* const row = unread_[0];
      if (count >= rows_min && presorted_.Compare(last_group_.data(), row) != 0) break;
      if (++count == rows_min) last_group_.assign(row, row + width);
      SQL_RETURN_IF_ERROR(sorter_.Add({row, width}));
    }
    return sorter_.Sort();
  }

  ExecState* const state_;
  const planner::Sort& node_;
  OperatorInput input_;
  const RowLess presorted_;
  Sorter sorter_;
  size_t wanted_ = SIZE_MAX;  // further rows that the parent may ask for
  sql::RowBatch unread_;
  bool input_done_ = false;
  Row last_group_;  // a row of the group that ends the sort
};

}  // namespace

OperatorPtr MakeIncrementalSort(ExecState* state, const planner::Sort& node) {
  return std::make_unique<IncrementalSortOp>(state, node);
}

}  // namespace borealis::executor
