// Operators with one child: Filter, Project, Limit, Distinct.
#include <algorithm>
#include <optional>

#include "common/sql/batch/batch_eval.h"
#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/sort.h"

namespace borealis::executor {

namespace {

class FilterOp final : public Operator {
 public:
  FilterOp(ExecState* state, const planner::Filter& node)
      : state_(state), node_(node), child_(Build(state, *node.child)) {}
  SqlStatus Open() override {
    if (node_.once) {
      SQL_ASSIGN_OR_RETURN(open_, state_->Passes(node_.condition, {}));
    }
    return open_ ? child_->Open() : SqlStatus();
  }
  SqlResult<bool> Next(Row* row) override {
    if (node_.once) return open_ ? child_->Next(row) : false;
    for (;;) {
      SQL_ASSIGN_OR_RETURN(bool more, child_->Next(row));
      if (!more) return false;
      SQL_ASSIGN_OR_RETURN(bool passes, state_->Passes(node_.condition, *row));
      if (passes) return true;
    }
  }
  bool YieldsBatches() const override { return !state_->probing && child_->YieldsBatches(); }
  SqlResult<sql::RowBatch> NextBatch() override {
    if (node_.once) return open_ ? child_->NextBatch() : sql::RowBatch();
    if (!batches_) batches_.emplace(FilterOf(state_, node_.condition.get()));
    for (;;) {
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, child_->NextBatch());
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch passed, batches_->Apply(rows));
      if (rows.empty() || !passed.empty()) return passed;
    }
  }
  void ExpectRows(size_t rows) override { child_->ExpectRows(rows); }
  bool OfferFilter(const PushedFilter& filter) override { return child_->OfferFilter(filter); }

 private:
  ExecState* const state_;
  const planner::Filter& node_;
  OperatorPtr child_;
  std::optional<sql::BatchFilter> batches_;
  bool open_ = true;
};

class ProjectOp final : public Operator {
 public:
  ProjectOp(ExecState* state, const planner::Project& node)
      : state_(state), node_(node), child_(Build(state, *node.child)) {}
  SqlStatus Open() override {
    pending_ = {};
    return child_->Open();
  }
  bool YieldsBatches() const override { return !state_->probing && child_->YieldsBatches(); }
  SqlResult<sql::RowBatch> NextBatch() override {
    if (!batches_) {
      batches_.emplace(sql::BatchProjection::ColumnsOf(node_.exprs), &state_->eval, PaceOf(state_));
    }
    if (pending_.empty()) {
      SQL_ASSIGN_OR_RETURN(pending_, child_->NextBatch());
    }
    return batches_->Apply(&pending_);
  }
  SqlResult<bool> Next(Row* row) override {
    SQL_ASSIGN_OR_RETURN(bool more, child_->Next(&input_));
    if (!more) return false;
    SQL_RETURN_IF_ERROR(state_->probing ? Probe(row)
                                        : state_->EvalAll(node_.exprs, input_.data(), row));
    return true;
  }
  void ExpectRows(size_t rows) override { child_->ExpectRows(rows); }
  bool OfferFilter(const PushedFilter& filter) override {
    const std::optional<size_t> slot = SlotOfPlainColumn(*node_.exprs[filter.slot]);
    return slot && child_->OfferFilter(filter.At(*slot));
  }

 private:
  SqlStatus Probe(Row* row) {
    row->assign(node_.exprs.size(), Datum());
    for (size_t i = 0; i < row->size(); ++i) {
      if (sql::IsVolatile(*node_.exprs[i])) continue;
      SQL_ASSIGN_OR_RETURN((*row)[i], state_->Eval(*node_.exprs[i], input_));
    }
    return {};
  }

  ExecState* const state_;
  const planner::Project& node_;
  OperatorPtr child_;
  Row input_;
  std::optional<sql::BatchProjection> batches_;
  sql::RowBatch pending_;  // of the child's last batch
};

class LimitOp final : public Operator {
 public:
  LimitOp(ExecState* state, const planner::Limit& node)
      : state_(state),
        node_(node),
        child_(Build(state, *node.child)),
        ties_(node.ties, TypesOf(node.columns)) {}
  SqlStatus Open() override {
    SQL_ASSIGN_OR_RETURN(limit_, EvalCount(state_, node_.limit, true));
    SQL_ASSIGN_OR_RETURN(auto offset, EvalCount(state_, node_.offset, false));
    skip_ = offset.value_or(0);
    given_ = 0;
    // Far beyond this many, reading ahead is no waste.
    constexpr int64_t kManyRows = 1 << 20;
    if (limit_) {
      child_->ExpectRows(
          static_cast<size_t>(std::min(*limit_, kManyRows) + std::min(skip_, kManyRows)));
    }
    return limit_ == 0 ? SqlStatus() : child_->Open();
  }
  SqlResult<bool> Next(Row* row) override {
    if (limit_.has_value() && given_ >= *limit_) {
      if (node_.ties.empty() || given_ == 0) return false;
      SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(row));
      return more && ties_.Compare(last_, *row) == 0;
    }
    for (; skip_ > 0; skip_--) {
      SQL_ASSIGN_OR_RETURN(bool more, child_->Next(row));
      if (!more) return false;
    }
    SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(row));
    if (++given_ == limit_ && more && !node_.ties.empty()) last_ = *row;
    return more;
  }

 private:
  ExecState* const state_;
  const planner::Limit& node_;
  OperatorPtr child_;
  const RowLess ties_;
  Row last_;  // within the limit
  std::optional<int64_t> limit_;
  int64_t skip_ = 0;
  int64_t given_ = 0;
};

class HashDistinctOp final : public Operator {
 public:
  HashDistinctOp(ExecState* state, OperatorPtr child,
                 const std::vector<planner::OutputColumn>& columns, const std::vector<int>& slots)
      : state_(state), child_(std::move(child)), slots_(slots), filter_(state, columns, slots) {}
  SqlStatus Open() override {
    many_ = state_->allows_batches() && !state_->probing && !stops_early_;
    return filter_.Open(child_.get());
  }
  SqlResult<bool> Next(Row* row) override { return filter_.Next(row, many_); }
  bool YieldsBatches() const override { return state_->allows_batches() && !state_->probing; }
  SqlResult<sql::RowBatch> NextBatch() override { return filter_.NextRows(true); }
  void ExpectRows(size_t /*rows*/) override { stops_early_ = true; }
  // A filter of other columns would change which row of a group is the first.
  bool OfferFilter(const PushedFilter& filter) override {
    const bool of_key = slots_.empty() || std::ranges::count(slots_, filter.slot) > 0;
    return of_key && child_->OfferFilter(filter);
  }

 private:
  ExecState* const state_;
  OperatorPtr child_;
  const std::vector<int> slots_;
  DuplicateFilter filter_;
  bool stops_early_ = false;
  bool many_ = false;
};

class SortedDistinctOp final : public Operator {
 public:
  SortedDistinctOp(ExecState* state, const planner::Distinct& node)
      : state_(state),
        width_(node.columns.size()),
        input_(state, *node.child),
        keys_(KeysOfSlots(node.slots), TypesOf(node.columns)) {}
  SqlStatus Open() override {
    last_.reset();
    unread_ = {};
    return input_.Open();
  }
  SqlResult<bool> Next(Row* row) override {
    for (;; unread_ = unread_.subspan(1)) {
      if (unread_.empty()) {
        SQL_ASSIGN_OR_RETURN(unread_, state_->probing ? input_.Read(false) : input_.Stream());
        if (unread_.empty()) return false;
      }
      if (last_.has_value() && keys_.Compare(last_->data(), unread_[0]) == 0) continue;
      row->assign(unread_[0], unread_[0] + width_);
      last_ = *row;
      unread_ = unread_.subspan(1);
      return true;
    }
  }
  void ExpectRows(size_t rows) override { input_.ExpectRows(rows); }

 private:
  ExecState* const state_;
  const size_t width_;
  OperatorInput input_;
  const RowLess keys_;
  sql::RowBatch unread_;
  std::optional<Row> last_;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::Filter& node) {
  return std::make_unique<FilterOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::Project& node) {
  return std::make_unique<ProjectOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::Limit& node) {
  return std::make_unique<LimitOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::Distinct& node) {
  if (node.sorted) return std::make_unique<SortedDistinctOp>(state, node);
  return std::make_unique<HashDistinctOp>(state, Build(state, *node.child), node.columns,
                                          node.slots);
}
OperatorPtr WithoutDuplicates(ExecState* state, OperatorPtr inner, const planner::PlanNode& node) {
  return std::make_unique<HashDistinctOp>(state, std::move(inner), node.columns,
                                          std::vector<int>());
}

}  // namespace borealis::executor
