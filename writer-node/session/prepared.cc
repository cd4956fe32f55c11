// Implements PREPARE, EXECUTE and DEALLOCATE.
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session.h"

namespace borealis::session {

sql::SqlStatus Session::RunPrepare(const parser::PrepareStmt& stmt, const Query& query,
                                   Outcome* outcome) {
  outcome->tag = "PREPARE";
  if (prepared_.contains(stmt.name)) {
    return {"42P05", "prepared statement \"" + stmt.name + "\" already exists"};
  }
  Prepared prepared;
  prepared.from_sql = true;
  prepared.own_text = query.own_text;
  prepared.created = StatementTimestamp();
  if (prepared_.size() >= kPreparedMax) return {"53000", "too many prepared statements"};
  if (!IsPlanned(*stmt.statement)) return sql::FeatureNotSupported("PREPARE of SELECT INTO");
  prepared.query = MakeQuery(query.text, stmt.statement);
  if (!stmt.types.empty()) {
    SQL_ASSIGN_OR_RETURN(
        prepared.query->given_types,
        binder::BindTypeNames(stmt.types, BindOptionsFor(LookupCatalog(), query.text)));
  }
  SQL_ASSIGN_OR_RETURN(planner::PlanRef plan, PlanForDescribe(&prepared.query, nullptr));
  prepared.param_types = ParamTypes(*plan);
  prepared.result_types = ResultTypes(*plan);
  prepared_[stmt.name] = std::move(prepared);
  if (pooled_ != nullptr) pooled_->state().PreparedChanged(stmt.name);
  return {};
}

sql::SqlResult<Prepared*> Session::FindForExecute(std::string_view name) {
  SQL_ASSIGN_OR_RETURN(Prepared * prepared, FindPrepared(name));
  if (prepared->query->statement == nullptr || !IsPlanned(*prepared->query->statement)) {
    return sql::FeatureNotSupported("EXECUTE of a utility statement");
  }
  return prepared;
}

sql::SqlResult<Portal> Session::PortalForExecute(const parser::ExecuteStmt& stmt,
                                                 std::string_view text) {
  SQL_ASSIGN_OR_RETURN(Prepared* const prepared, FindForExecute(stmt.name));
  SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan,
                       PlanForDescribe(&prepared->query, &prepared->param_types));
  Portal inner;
  inner.query = prepared->query;
  inner.param_types = prepared->param_types;
  inner.result_types = prepared->result_types;
  if (stmt.args.size() != inner.param_types.size()) {
    return SqlStatus("42601",
                     "wrong number of parameters for prepared statement \"" + stmt.name + "\"")
        .WithDetail("Expected " + std::to_string(inner.param_types.size()) +
                    " parameters but got " + std::to_string(stmt.args.size()) + ".");
  }
  sql::EvalContext eval;
  eval.session = this;
  eval.extra_float_digits = static_cast<int>(settings_.Int(SettingId::kExtraFloatDigits));
  const binder::BindOptions options = BindOptionsFor(StatementCatalog(), text);
  for (size_t i = 0; i < stmt.args.size(); ++i) {
    sql::Type type = plan->param_types[i];
    type.typmod = -1;
    auto bound = binder::BindConstant(*stmt.args[i], type, options);
    if (bound.sqlstate() == "42846") {
      const auto own = binder::BindConstant(*stmt.args[i], sql::Type{0}, options);
      if (!own.ok()) return own.status();
      return SqlStatus("42804", "parameter $" + std::to_string(i + 1) + " of type " +
                                    sql::TypeName((*own)->type) +
                                    " cannot be coerced to the expected type " +
                                    sql::TypeName(type))
          .WithHint("You will need to rewrite or cast the expression.");
    }
    SQL_ASSIGN_OR_RETURN(const auto expr, std::move(bound));
    SQL_ASSIGN_OR_RETURN(sql::Datum value, sql::Eval(*expr, eval, nullptr));
    inner.params.push_back(std::move(value));
  }
  return inner;
}

sql::SqlStatus Session::RunExecute(const parser::ExecuteStmt& stmt, Portal* portal,
                                   bool auto_commit, Outcome* outcome) {
  SQL_ASSIGN_OR_RETURN(Portal inner, PortalForExecute(stmt, portal->query->text));
  inner.formats = portal->formats;
  return RunPlanned(&inner, 0, auto_commit, outcome);
}

sql::SqlStatus Session::RunDeallocate(const parser::DeallocateStmt& stmt, Outcome* outcome) {
  if (stmt.name.empty()) {
    outcome->tag = "DEALLOCATE ALL";
    prepared_.clear();
    return {};
  }
  outcome->tag = "DEALLOCATE";
  if (prepared_.erase(stmt.name) == 0) {
    return {"26000", "prepared statement \"" + stmt.name + "\" does not exist"};
  }
  if (pooled_ != nullptr) pooled_->state().PreparedChanged(stmt.name);
  return {};
}

std::vector<catalog::PreparedRow> Session::PreparedRows() const {
  std::vector<catalog::PreparedRow> rows;
  for (const auto& [name, prepared] : prepared_) {
    if (name.empty()) continue;
    rows.push_back({name, std::string(std::string_view(prepared.query->text)), prepared.created,
                    prepared.param_types, prepared.from_sql});
  }
  return rows;
}

}  // namespace borealis::session
