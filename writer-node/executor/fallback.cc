// Tries a plan that expects to stop early, and changes to another if it does not.
//
// The first plan's rows are held back until it has ended, so none is returned twice. Both plans
// read at the statement's snapshot and have no effects. An operator that was left in the middle is
// not used again: the first plan is built anew, and so are the subplans that it was running
// (ExecState::RunSubplan). Nothing else is shared, as the statement has no WITH query.
#include <algorithm>
#include <utility>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/spool.h"

namespace borealis::executor {
namespace {

class FallbackOp final : public Operator {
 public:
  FallbackOp(ExecState* state, const planner::Fallback& node)
      : state_(state), node_(node), rows_(state) {}

  SqlStatus Open() override {
    if (failures_ <= successes_ + kFailuresAheadMax) {
      SqlStatus status = TryFirst();
      fell_back_ = status.sqlstate() == kOverBudget;
      ++(fell_back_ ? failures_ : successes_);
      if (!fell_back_) return status;
    }
    if (second_ == nullptr) second_ = Build(state_, *node_.second);
    return second_->Open();
  }

  SqlResult<bool> Next(Row* row) override {
    return fell_back_ ? second_->Next(row) : rows_.Next(row);
  }
  // Parents ask after Open(), when the plan has been chosen.
  bool YieldsBatches() const override { return fell_back_ && second_->YieldsBatches(); }
  SqlResult<sql::RowBatch> NextBatch() override { return second_->NextBatch(); }

 private:
  // A node that is opened for each outer row stops trying if most of its tries fail.
  static constexpr size_t kFailuresAheadMax = 3;

  SqlStatus TryFirst() {
    rows_.Clear();
    const size_t memory_before = state_->memory_used();
    const double outer_max = state_->read_cost_max;
    state_->read_cost_max = std::min(outer_max, state_->read_cost + node_.budget);
    SqlStatus status = RunFirst();
    state_->read_cost_max = outer_max;
    if (status.ok()) return status;
    rows_.Clear();
    first_ = nullptr;
    state_->Release(std::max(state_->memory_used(), memory_before) - memory_before);
    return status;
  }

  SqlStatus RunFirst() {
    if (first_ == nullptr) first_ = Build(state_, *node_.first);
    SQL_RETURN_IF_ERROR(first_->Open());
    for (Row row;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, first_->Next(&row));
      if (!more) return {};
      SQL_RETURN_IF_ERROR(rows_.Push(row));
    }
  }

  ExecState* const state_;
  const planner::Fallback& node_;
  OperatorPtr first_, second_;  // built when they are needed
  RowQueue rows_;               // of the first
  bool fell_back_ = false;
  size_t successes_ = 0, failures_ = 0;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::Fallback& node) {
  return std::make_unique<FallbackOp>(state, node);
}

}  // namespace borealis::executor
