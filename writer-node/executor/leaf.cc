// Leaves that read no stored table: Result, Values, sequences, and the virtual tables of the
// catalog.
#include <optional>
#include <utility>

#include "writer-node/executor/give_way.h"
#include "writer-node/executor/operators.h"
#include "writer-node/pg_catalog/reader.h"

namespace borealis::executor {

namespace {

class ResultOp final : public Operator {
 public:
  ResultOp(ExecState* state, const planner::Result& node) : state_(state), node_(node) {}

  SqlStatus Open() override {
    static const Row kNoColumns;
    SQL_ASSIGN_OR_RETURN(bool passes, state_->Passes(node_.filter, kNoColumns));
    done_ = !passes;
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    if (std::exchange(done_, true)) return false;
    SQL_RETURN_IF_ERROR(state_->EvalAll(node_.exprs, nullptr, row));
    return true;
  }

 private:
  ExecState* const state_;
  const planner::Result& node_;
  bool done_ = false;
};

class ValuesOp final : public Operator {
 public:
  ValuesOp(ExecState* state, const planner::Values& node) : state_(state), node_(node) {}
  SqlStatus Open() override {
    position_ = 0;
    return {};
  }
  SqlResult<bool> Next(Row* row) override {
    if (position_ == node_.rows_exprs.size()) return false;
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_RETURN_IF_ERROR(state_->EvalAll(node_.rows_exprs[position_++], nullptr, row));
    return true;
  }

 private:
  ExecState* const state_;
  const planner::Values& node_;
  size_t position_ = 0;
};

class SequenceScanOp final : public Operator {
 public:
  SequenceScanOp(ExecState* state, const planner::SequenceScan& node)
      : state_(state), node_(node) {}

  SqlStatus Open() override {
    done_ = false;
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    if (std::exchange(done_, true)) return false;
    // The plan outlives changes of the sequence's definition.
    const auto sequence = state_->context.snapshot->FindSequenceByOid(node_.sequence->oid);
    if (sequence == nullptr) {
      return SqlStatus("42P01", "relation \"" + node_.sequence->name + "\" does not exist");
    }
    // The session knows of values that a calling statement has drawn ahead. It refuses a role that
    // reads the sequence through a view.
    if (state_->context.session != nullptr) {
      if (const auto own = state_->context.session->SequenceState(sequence->oid); own.ok()) {
        *row = {Datum::Int(own->first), Datum::Int(0), Datum::Bool(own->second)};
        return true;
      }
    }
    const auto position = state_->context.catalog->ReadSequence(&state_->txn(), *sequence);
    if (!position.ok()) return state_->TxnError(position.status());
    *row = {Datum::Int(position->last_value), Datum::Int(0), Datum::Bool(position->is_called)};
    return true;
  }

 private:
  ExecState* const state_;
  const planner::SequenceScan& node_;
  bool done_ = false;
};

catalog::VirtualContext VirtualContextOf(const ExecState& state, const planner::VirtualScan& node) {
  catalog::VirtualContext context;
  if (state.context.virtual_tables != nullptr) context = *state.context.virtual_tables;
  context.catalog = state.context.snapshot.get();
  context.session = state.eval.session;
  context.needed = node.needed;
  context.give_way = [] { GiveWay(); };
  return context;
}

class VirtualScanOp final : public Operator {
 public:
  VirtualScanOp(ExecState* state, const planner::VirtualScan& node)
      : state_(state), node_(node), reader_(*node.table, VirtualContextOf(*state, node)) {}

  SqlStatus Open() override {
    position_ = 0;
    if (node_.key_column < 0) {
      SQL_ASSIGN_OR_RETURN(rows_, reader_.All());
      return {};
    }
    SQL_ASSIGN_OR_RETURN(const Datum key, state_->Eval(*node_.key));
    SQL_ASSIGN_OR_RETURN(rows_, reader_.Lookup(static_cast<size_t>(node_.key_column), key));
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    while (position_ < rows_->size()) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      const Row& found = (*rows_)[position_++];
      SQL_ASSIGN_OR_RETURN(bool passes, state_->Passes(node_.filter, found));
      if (!passes) continue;
      *row = found;
      return true;
    }
    return false;
  }

 private:
  ExecState* const state_;
  const planner::VirtualScan& node_;
  catalog::VirtualTableReader reader_;
  const std::vector<Row>* rows_ = nullptr;
  size_t position_ = 0;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::Result& node) {
  return std::make_unique<ResultOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::Values& node) {
  return std::make_unique<ValuesOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::VirtualScan& node) {
  return std::make_unique<VirtualScanOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::SequenceScan& node) {
  return std::make_unique<SequenceScanOp>(state, node);
}

}  // namespace borealis::executor
