// UNION, INTERSECT and EXCEPT, each with and without ALL.
#include <algorithm>
#include <utility>

#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/operators.h"

namespace borealis::executor {
namespace {

class AppendOp final : public Operator {
 public:
  AppendOp(ExecState* state, const planner::SetOp& node)
      : state_(state), left_(state, *node.left), right_(state, *node.right) {}

  SqlStatus Open() override {
    on_right_ = false;
    return left_.Open();
  }

  SqlResult<bool> Next(Row* row) override {
    if (!on_right_) {
      SQL_ASSIGN_OR_RETURN(const bool more, left_.source().Next(row));
      if (more) return true;
      on_right_ = true;
      SQL_RETURN_IF_ERROR(right_.Open());
    }
    return right_.source().Next(row);
  }

  bool YieldsBatches() const override { return state_->allows_batches(); }
  SqlResult<sql::RowBatch> NextBatch() override {
    if (!on_right_) {
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, left_.Read(true));
      if (!rows.empty()) return rows;
      on_right_ = true;
      SQL_RETURN_IF_ERROR(right_.Open());
    }
    return right_.Read(true);
  }

  void ExpectRows(size_t rows) override {
    left_.source().ExpectRows(rows);
    right_.source().ExpectRows(rows);
  }
  bool OfferFilter(const PushedFilter& filter) override {
    const bool on_left = left_.source().OfferFilter(filter);
    return right_.source().OfferFilter(filter) || on_left;
  }

  bool on_right() const { return on_right_; }

 private:
  ExecState* const state_;
  OperatorInput left_;
  OperatorInput right_;
  bool on_right_ = false;
};

// Counts each row of the left side on both sides, then gives it as often as the operation says.
class CountingSetOp final : public Operator {
 public:
  CountingSetOp(ExecState* state, const planner::SetOp& node)
      : state_(state),
        node_(node),
        both_(state, node),
        input_(state),
        hash_(TypesOf(node.columns)),
        counts_(MakeRowMap<Sides>(TypesOf(node.columns))),
        memory_(state) {}

  SqlStatus Open() override {
    SQL_RETURN_IF_ERROR(input_.Open(&both_));
    return CountBatch();
  }

  SqlResult<bool> Next(Row* row) override {
    for (;;) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      if (next_ == counts_.end()) {
        if (!input_.NextBatch()) return false;
        SQL_RETURN_IF_ERROR(CountBatch());
      } else if (given_++ < Times(next_->second)) {
        *row = next_->first;
        return true;
      } else {
        ++next_;
        given_ = 0;
      }
    }
  }

 private:
  struct Sides {
    uint64_t left = 0;
    uint64_t right = 0;
  };

  // A deferred row has its side appended. In each batch the left side's rows come first.
  SqlStatus CountBatch() {
    counts_.clear();
    memory_.ReleaseAll();
    for (;;) {
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, input_.NextRows());
      if (rows.empty()) break;
      for (const Datum* values : rows) SQL_RETURN_IF_ERROR(Count(values));
    }
    next_ = counts_.begin();
    given_ = 0;
    return {};
  }

  // The rows that the source returns together are of one side.
  SqlStatus Count(const Datum* values) {
    const size_t width = node_.columns.size();
    const bool right = input_.is_first() ? both_.on_right() : values[width].bool_value();
    row_.assign(values, values + width);
    if (const auto found = counts_.find(row_); found != counts_.end()) {
      ++(right ? found->second.right : found->second.left);
    } else if (input_.IsFull(memory_.bytes())) {
      const size_t hash = hash_(row_);
      row_.push_back(Datum::Bool(right));
      return input_.Defer(hash, row_);
    } else if (!right) {
      SQL_RETURN_IF_ERROR(memory_.Charge(MemoryOf(row_) + kHashEntryBytes));
      counts_.emplace(row_, Sides{1, 0});
    }
    return {};
  }

  uint64_t Times(const Sides& sides) const {
    if (node_.op == parser::SetOp::kIntersect) {
      const uint64_t both = std::min(sides.left, sides.right);
      return node_.all ? both : std::min<uint64_t>(both, 1);
    }
    if (node_.all) return sides.left > sides.right ? sides.left - sides.right : 0;
    return sides.right == 0 ? 1 : 0;
  }

  ExecState* const state_;
  const planner::SetOp& node_;
  AppendOp both_;
  BatchedInput input_;
  const RowHash hash_;
  RowMap<Sides> counts_;
  MemoryAccount memory_;
  Row row_;
  RowMap<Sides>::iterator next_;
  uint64_t given_ = 0;  // of that row
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::SetOp& node) {
  if (node.op != parser::SetOp::kUnion) return std::make_unique<CountingSetOp>(state, node);
  if (node.all && !node.order.empty()) return MakeMergeAppend(state, node);
  if (node.all) return std::make_unique<AppendOp>(state, node);
  return WithoutDuplicates(state, std::make_unique<AppendOp>(state, node), node);
}

}  // namespace borealis::executor
