// Operators that keep rows to read them again: Materialize and those of WITH.
#include <memory>
#include <utility>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/spilling_sets.h"
#include "writer-node/executor/spool.h"

namespace borealis::executor {
namespace {

class MaterializeOp final : public Operator {
 public:
  MaterializeOp(ExecState* state, const planner::Materialize& node)
      : state_(state), node_(node), rows_(state, *node.child), cursor_(&rows_) {}

  SqlStatus Open() override {
    cursor_.Rewind();
    if (params_.Changed(*state_, node_.params)) rows_.Reset();
    return {};
  }
  SqlResult<bool> Next(Row* row) override { return cursor_.Next(row); }
  bool YieldsBatches() const override { return state_->allows_batches(); }
  SqlResult<sql::RowBatch> NextBatch() override { return cursor_.NextBatch(); }

 private:
  ExecState* const state_;
  const planner::Materialize& node_;
  LazyRows rows_;
  LazyRowsCursor cursor_;
  ChangeDetector params_;
};

class CteScanOp final : public Operator {
 public:
  CteScanOp(ExecState* state, const planner::CteScan& node)
      : state_(state), node_(node), cte_(state->cte(node.cte)), cursor_(&cte_.rows) {}

  // The bindings are columns of queries outside the one that has the WITH, so they cannot change
  // while another scan of the same rows is under way.
  SqlStatus Open() override {
    cursor_.Rewind();
    if (node_.bindings.empty()) return {};
    SQL_RETURN_IF_ERROR(state_->Bind(node_.bindings, nullptr));
    std::vector<int> params;
    params.reserve(node_.bindings.size());
    for (const planner::ParamBinding& binding : node_.bindings) params.push_back(binding.number);
    if (cte_.bindings.Changed(*state_, params)) cte_.rows.Reset();
    return {};
  }
  SqlResult<bool> Next(Row* row) override { return cursor_.Next(row); }
  bool YieldsBatches() const override { return state_->allows_batches(); }
  SqlResult<sql::RowBatch> NextBatch() override { return cursor_.NextBatch(); }

 private:
  ExecState* const state_;
  const planner::CteScan& node_;
  CteState& cte_;
  LazyRowsCursor cursor_;
};

class FinishWithOp final : public Operator {
 public:
  FinishWithOp(ExecState* state, const planner::FinishWith& node)
      : state_(state), node_(node), child_(Build(state, *node.child)) {}

  SqlStatus Open() override { return child_->Open(); }
  SqlResult<bool> Next(Row* row) override {
    SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(row));
    if (more) return true;
    // The last one first, as in PostgreSQL.
    for (auto cte = node_.ctes.rbegin(); cte != node_.ctes.rend(); ++cte) {
      LazyRows& rows = state_->cte(*cte).rows;
      for (bool has = true; has;) {
        SQL_ASSIGN_OR_RETURN(has, rows.Has(rows.rows().size()));
      }
    }
    return false;
  }

 private:
  ExecState* const state_;
  const planner::FinishWith& node_;
  OperatorPtr child_;
};

// The command tag counts the rows of the main statement only.
class UncountedOp final : public Operator {
 public:
  UncountedOp(ExecState* state, OperatorPtr inner) : state_(state), inner_(std::move(inner)) {}

  SqlStatus Open() override {
    const uint64_t counted = state_->rows_affected;
    SqlStatus status = inner_->Open();
    state_->rows_affected = counted;
    return status;
  }
  SqlResult<bool> Next(Row* row) override {
    const uint64_t counted = state_->rows_affected;
    SqlResult<bool> more = inner_->Next(row);
    state_->rows_affected = counted;
    return more;
  }

 private:
  ExecState* const state_;
  OperatorPtr inner_;
};

class RecursiveUnionOp final : public Operator {
 public:
  RecursiveUnionOp(ExecState* state, const planner::RecursiveUnion& node)
      : state_(state),
        node_(node),
        left_(Build(state, *node.left)),
        right_(Build(state, *node.right)),
        working_(std::make_unique<Spool>(state)),
        found_(std::make_unique<Spool>(state)),
        seen_(state, TypesOf(node.columns)) {}

  SqlStatus Open() override {
    found_->Clear();
    seen_.Clear();
    source_ = left_.get();
    return source_->Open();
  }

  SqlResult<bool> Next(Row* row) override {
    for (;;) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      SQL_ASSIGN_OR_RETURN(const bool more, source_->Next(row));
      if (!more) {
        if (found_->size() == 0) return false;
        SQL_RETURN_IF_ERROR(BeginIteration());
        continue;
      }
      if (!node_.all) {
        SQL_ASSIGN_OR_RETURN(const bool is_new, seen_.Insert(*row));
        if (!is_new) continue;
      }
      SQL_RETURN_IF_ERROR(found_->Append(*row));
      return true;
    }
  }

 private:
  SqlStatus BeginIteration() {
    std::swap(working_, found_);
    found_->Clear();
    state_->work_tables[node_.work_table] = working_.get();
    const Datum iteration = Datum::Int(++iterations_);
    SQL_RETURN_IF_ERROR(state_->Bind(node_.bindings, &iteration));
    source_ = right_.get();
    return source_->Open();
  }

  ExecState* const state_;
  const planner::RecursiveUnion& node_;
  OperatorPtr left_;
  OperatorPtr right_;
  Operator* source_ = nullptr;
  std::unique_ptr<Spool> working_;  // the rows of the last iteration
  std::unique_ptr<Spool> found_;    // those of this one
  SpillingRowSet seen_;
  int64_t iterations_ = 0;  // over all openings
};

class WorkTableScanOp final : public Operator {
 public:
  WorkTableScanOp(ExecState* state, const planner::WorkTableScan& node)
      : state_(state), node_(node) {}

  SqlStatus Open() override {
    rows_ = state_->work_tables.at(node_.work_table);
    reader_ = rows_->NewReader();
    position_ = 0;
    return {};
  }
  SqlResult<bool> Next(Row* row) override {
    if (position_ == rows_->size()) return false;
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_ASSIGN_OR_RETURN(const Row* found, reader_.At(position_++));
    *row = *found;
    return true;
  }

 private:
  ExecState* const state_;
  const planner::WorkTableScan& node_;
  const Spool* rows_ = nullptr;
  RowStore::Reader reader_{nullptr};
  size_t position_ = 0;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::Materialize& node) {
  return std::make_unique<MaterializeOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::CteScan& node) {
  return std::make_unique<CteScanOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::FinishWith& node) {
  return std::make_unique<FinishWithOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::RecursiveUnion& node) {
  return std::make_unique<RecursiveUnionOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::WorkTableScan& node) {
  return std::make_unique<WorkTableScanOp>(state, node);
}
OperatorPtr WithoutRowCount(ExecState* state, OperatorPtr inner) {
  return std::make_unique<UncountedOp>(state, std::move(inner));
}

}  // namespace borealis::executor
