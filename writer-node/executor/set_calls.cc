// Set-returning functions, in FROM and in the select list.
#include <algorithm>
#include <utility>

#include "common/sql/functions.h"
#include "common/sql/user_types.h"
#include "writer-node/executor/operators.h"

namespace borealis::executor {
namespace {

// Advances several calls together until all have ended.
class LockstepCalls {
 public:
  LockstepCalls(ExecState* state, const std::vector<planner::SetCall>& calls)
      : state_(state), calls_(calls), rows_(calls.size()) {}

  SqlStatus Open(const Datum* input) {
    for (size_t i = 0; i < calls_.size(); ++i) {
      SQL_ASSIGN_OR_RETURN(rows_[i], Start(calls_[i], input));
    }
    return {};
  }

  // Appends the next values of all calls to *row.
  SqlResult<bool> Next(Row* row) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    bool any = false;
    for (size_t i = 0; i < calls_.size(); ++i) {
      const planner::SetCall& call = calls_[i];
      bool more = false;
      if (rows_[i] != nullptr) {
        SQL_ASSIGN_OR_RETURN(more, rows_[i]->Next(&values_));
      }
      any |= more;
      if (!more) {
        rows_[i] = nullptr;
        row->resize(row->size() + (call.packed != nullptr ? 1 : call.columns.size()));
      } else if (values_.size() != call.columns.size()) {
        return Mismatch();
      } else if (call.packed != nullptr) {
        row->push_back(Datum::Record(call.packed, values_));
      } else {
        row->insert(row->end(), values_.begin(), values_.end());
      }
    }
    return any;
  }

 private:
  static SqlStatus Mismatch() {
    return {"42804", "function return row and query-specified return row do not match"};
  }

  // A column definition list may claim any types for an anonymous record.
  static bool HasColumnTypes(const planner::SetCall& call, const Datum& record) {
    const auto same = [](const sql::RecordField& field, const sql::TableFunctionColumn& column) {
      return field.type.oid == column.type.oid;
    };
    const sql::TypeDefinitionPtr actual = sql::RecordFields(call.args[0]->type, record);
    return std::ranges::equal(actual->fields, call.columns, same);
  }

  SqlResult<sql::TableFunctionRowsPtr> Start(const planner::SetCall& call, const Datum* input) {
    Row args;
    SQL_RETURN_IF_ERROR(state_->EvalAll(call.args, input, &args));
    if (call.function == nullptr) {
      if (!call.spread) return sql::MakeFixedRows({args});
      if (args[0].is_null()) return sql::MakeFixedRows({Row(call.columns.size())});
      if (!HasColumnTypes(call, args[0])) return Mismatch();
      return sql::MakeFixedRows({args[0].record_value().fields});
    }
    const std::vector<sql::Type> types = TypesOf(call.args);
    const auto collated = std::ranges::find_if(types, [](const auto& t) { return !!t.collation; });
    return sql::OpenTableFunction({state_->eval, *call.function, std::move(args), types,
                                   call.columns,
                                   collated == types.end() ? nullptr : collated->collation.get()});
  }

  ExecState* const state_;
  const std::vector<planner::SetCall>& calls_;
  std::vector<sql::TableFunctionRowsPtr> rows_;  // null: it has ended
  Row values_;
};

class FunctionScanOp final : public Operator {
 public:
  FunctionScanOp(ExecState* state, const planner::FunctionScan& node)
      : node_(node), calls_(state, node.calls) {}

  SqlStatus Open() override {
    ordinal_ = 0;
    return calls_.Open(nullptr);
  }

  SqlResult<bool> Next(Row* row) override {
    row->clear();
    SQL_ASSIGN_OR_RETURN(const bool more, calls_.Next(row));
    if (node_.ordinality) row->push_back(Datum::Int(++ordinal_));
    return more;
  }

 private:
  const planner::FunctionScan& node_;
  LockstepCalls calls_;
  int64_t ordinal_ = 0;
};

class ProjectSetOp final : public Operator {
 public:
  ProjectSetOp(ExecState* state, const planner::ProjectSet& node)
      : child_(Build(state, *node.child)), calls_(state, node.calls) {}

  SqlStatus Open() override {
    have_input_ = false;
    return child_->Open();
  }

  SqlResult<bool> Next(Row* row) override {
    for (;;) {
      if (!have_input_) {
        SQL_ASSIGN_OR_RETURN(have_input_, child_->Next(&input_));
        if (!have_input_) return false;
        SQL_RETURN_IF_ERROR(calls_.Open(input_.data()));
      }
      *row = input_;
      SQL_ASSIGN_OR_RETURN(have_input_, calls_.Next(row));
      if (have_input_) return true;
    }
  }

 private:
  OperatorPtr child_;
  LockstepCalls calls_;
  Row input_;
  bool have_input_ = false;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::FunctionScan& node) {
  return std::make_unique<FunctionScanOp>(state, node);
}
OperatorPtr MakeOperator(ExecState* state, const planner::ProjectSet& node) {
  return std::make_unique<ProjectSetOp>(state, node);
}

}  // namespace borealis::executor
