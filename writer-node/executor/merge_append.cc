// UNION ALL of two sides with the same order, which it keeps.
#include <array>

#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/sort.h"

namespace borealis::executor {
namespace {

class MergeAppendOp final : public Operator {
 public:
  MergeAppendOp(ExecState* state, const planner::SetOp& node)
      : state_(state),
        width_(node.columns.size()),
        order_(node.order, TypesOf(node.columns)),
        sides_{Side{OperatorInput(state, *node.left)}, Side{OperatorInput(state, *node.right)}} {}

  SqlStatus Open() override {
    for (Side& side : sides_) {
      side.unread = {};
      SQL_RETURN_IF_ERROR(side.input.Open());
    }
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    for (Side& side : sides_) {
      if (!side.unread.empty()) continue;
      SQL_ASSIGN_OR_RETURN(side.unread, side.input.Read(false));
    }
    sql::RowBatch &left = sides_[0].unread, &right = sides_[1].unread;
    if (left.empty() && right.empty()) return false;
    const bool right_first =
        left.empty() || (!right.empty() && order_.Compare(right[0], left[0]) < 0);
    sql::RowBatch& first = right_first ? right : left;
    row->assign(first[0], first[0] + width_);
    first = first.subspan(1);
    return true;
  }

  void ExpectRows(size_t rows) override {
    for (Side& side : sides_) side.input.source().ExpectRows(rows);
  }

 private:
  struct Side {
    OperatorInput input;
    sql::RowBatch unread = {};
  };

  ExecState* const state_;
  const size_t width_;
  const RowLess order_;
  std::array<Side, 2> sides_;
};

}  // namespace

OperatorPtr MakeMergeAppend(ExecState* state, const planner::SetOp& node) {
  return std::make_unique<MergeAppendOp>(state, node);
}

}  // namespace borealis::executor
