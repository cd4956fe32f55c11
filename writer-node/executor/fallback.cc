// Tries a plan that expects to stop early, and changes to another if it does not.
//
// The first plan's rows are held back until it is sure to be kept, so none is returned twice. Both
// plans read at the statement's snapshot and have no effects. An operator that was left in the
// middle is not used again: the first plan is built anew, and so are the subplans that it was
// running (ExecState::RunSubplan). Nothing else is shared, as the statement has no WITH query.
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
    if (openings_to_skip_ > 0) {
      --openings_to_skip_;
    } else {
      SqlStatus status = TryFirst();
      fell_back_ = status.sqlstate() == kOverBudget;
      if (!fell_back_) {
        failures_in_a_row_ = 0;
        return status;
      }
      // A node that is opened for each outer row tries less often while its tries fail.
      openings_to_skip_ = failures_in_a_row_++ / 2;
    }
    if (second_ == nullptr) second_ = Build(state_, *node_.second);
    return second_->Open();
  }

  SqlResult<bool> Next(Row* row) override {
    if (fell_back_) return second_->Next(row);
    SQL_ASSIGN_OR_RETURN(const bool held, rows_.Next(row));
    if (held || first_ended_) return held;
    return first_->Next(row);
  }
  // Parents ask after Open(), when the plan has been chosen.
  bool YieldsBatches() const override { return fell_back_ && second_->YieldsBatches(); }
  SqlResult<sql::RowBatch> NextBatch() override { return second_->NextBatch(); }

 private:
  SqlStatus TryFirst() {
    // Operators keep their memory from one opening to the next, and do not release it at their end.
    const size_t others = state_->memory_used() - std::min(state_->memory_used(), first_bytes_);
    rows_.Clear();
    const double outer_max = state_->read_cost_max;
    state_->read_cost_max = std::min(outer_max, state_->read_cost + node_.budget);
    SqlStatus status = RunFirst(outer_max);
    state_->read_cost_max = outer_max;
    if (!status.ok()) rows_.Clear();
    first_bytes_ = std::max(state_->memory_used(), others) - others;
    if (status.ok()) return status;
    first_ = nullptr;
    state_->Release(std::exchange(first_bytes_, 0));
    return status;
  }

  SqlStatus RunFirst(double outer_max) {
    if (first_ == nullptr) first_ = Build(state_, *node_.first);
    SQL_RETURN_IF_ERROR(first_->Open());
    Row row;
    for (size_t held = 0; held < node_.wanted_rows; ++held) {
      SQL_ASSIGN_OR_RETURN(const bool more, first_->Next(&row));
      first_ended_ = !more;
      if (first_ended_) break;
      SQL_RETURN_IF_ERROR(rows_.Push(row));
      // Each row earns more budget, so that a plan is not dropped just before its end.
      const double earned = node_.budget / static_cast<double>(node_.wanted_rows);
      state_->read_cost_max = std::min(outer_max, state_->read_cost_max + earned);
    }
    return {};
  }

  ExecState* const state_;
  const planner::Fallback& node_;
  OperatorPtr first_, second_;  // built when they are needed
  RowQueue rows_;               // of the first
  size_t first_bytes_ = 0;      // charged for it and for those
  bool first_ended_ = false, fell_back_ = false;
  size_t failures_in_a_row_ = 0, openings_to_skip_ = 0;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::Fallback& node) {
  return std::make_unique<FallbackOp>(state, node);
}

}  // namespace borealis::executor
