// UNION, INTERSECT, EXCEPT, each with and without ALL.
#include <algorithm>
#include <utility>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/spool.h"

namespace borealis::executor {

namespace {

class UnionOp final : public Operator {
 public:
  UnionOp(ExecState* state, const planner::SetOp& node)
      : all_(node.all),
        left_(Build(state, *node.left)),
        right_(Build(state, *node.right)),
        seen_(MakeRowSet(TypesOf(node.columns))),
        memory_(state) {}

  SqlStatus Open() override {
    seen_.clear();
    memory_.ReleaseAll();
    side_ = left_.get();
    return side_->Open();
  }

  SqlResult<bool> Next(Row* row) override {
    for (;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, side_->Next(row));
      if (!more) {
        if (std::exchange(side_, right_.get()) == right_.get()) return false;
        SQL_RETURN_IF_ERROR(side_->Open());
      } else if (all_) {
        return true;
      } else if (seen_.insert(*row).second) {
        SQL_RETURN_IF_ERROR(memory_.Charge(MemoryOf(*row)));
        return true;
      }
    }
  }

 private:
  const bool all_;
  OperatorPtr left_;
  OperatorPtr right_;
  Operator* side_ = nullptr;
  RowSet seen_;
  MemoryAccount memory_;
};

// Counts each row on both sides, then gives it as often as the operation says.
class CountingSetOp final : public Operator {
 public:
  CountingSetOp(ExecState* state, const planner::SetOp& node)
      : state_(state),
        node_(node),
        left_(Build(state, *node.left)),
        right_(Build(state, *node.right)),
        counts_(MakeRowMap<Sides>(TypesOf(node.columns))) {}

  SqlStatus Open() override {
    counts_.clear();
    state_->Release(std::exchange(charged_, 0));
    SQL_RETURN_IF_ERROR(Count(left_.get(), true));
    SQL_RETURN_IF_ERROR(Count(right_.get(), false));
    next_ = counts_.begin();
    left_to_give_ = next_ == counts_.end() ? 0 : Times(next_->second);
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    while (next_ != counts_.end()) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      if (left_to_give_ > 0) {
        left_to_give_--;
        *row = next_->first;
        return true;
      }
      ++next_;
      if (next_ != counts_.end()) left_to_give_ = Times(next_->second);
    }
    return false;
  }

 private:
  struct Sides {
    uint64_t left = 0;
    uint64_t right = 0;
  };

  SqlStatus Count(Operator* side, bool left) {
    SQL_RETURN_IF_ERROR(side->Open());
    Row row;
    for (;;) {
      SQL_ASSIGN_OR_RETURN(bool more, side->Next(&row));
      if (!more) return {};
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      auto found = counts_.find(row);
      if (found == counts_.end()) {
        size_t bytes = MemoryOf(row) + sizeof(Sides);
        charged_ += bytes;
        SQL_RETURN_IF_ERROR(state_->Charge(bytes));
        found = counts_.emplace(row, Sides{}).first;
      }
      (left ? found->second.left : found->second.right)++;
    }
  }

  uint64_t Times(const Sides& sides) const {
    if (node_.op == parser::SetOp::kIntersect) {
      const uint64_t both = std::min(sides.left, sides.right);
      return node_.all ? both : std::min<uint64_t>(both, 1);
    }
    if (node_.all) return sides.left > sides.right ? sides.left - sides.right : 0;
    return sides.left > 0 && sides.right == 0 ? 1 : 0;
  }

  ExecState* const state_;
  const planner::SetOp& node_;
  OperatorPtr left_;
  OperatorPtr right_;
  RowMap<Sides> counts_;
  RowMap<Sides>::iterator next_;
  uint64_t left_to_give_ = 0;
  size_t charged_ = 0;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::SetOp& node) {
  if (node.op != parser::SetOp::kUnion) return std::make_unique<CountingSetOp>(state, node);
  return std::make_unique<UnionOp>(state, node);
}

}  // namespace borealis::executor
