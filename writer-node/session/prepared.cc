// Implements PREPARE, EXECUTE and DEALLOCATE.
#include "writer-node/catalog/privileges.h"
#include "writer-node/session/utility.h"

namespace borealis::session {
namespace {

// Only what is planned: EXECUTE of an EXECUTE could name itself.
sql::SqlResult<PreparedPtr> FindForExecute(const SessionParts& session, std::string_view name) {
  SQL_ASSIGN_OR_RETURN(PreparedPtr prepared, session.prepared.Find(name));
  if (prepared->query->statement == nullptr || !IsPlanned(*prepared->query->statement)) {
    return sql::FeatureNotSupported("EXECUTE of a utility statement");
  }
  return prepared;
}

// PostgreSQL checks this much when it parses a statement, and the rest when it runs.
sql::SqlStatus CheckMayPrepare(const SessionParts& session, const planner::Plan& plan) {
  if (!plan.code.restricted_table.empty() && *session.settings.Show("row_security") == "off") {
    return {"42501", "query would be affected by row-level security policy for table \"" +
                         plan.code.restricted_table + "\""};
  }
  const catalog::SnapshotPtr catalog = session.runner.LookupCatalog();
  const catalog::RoleAccess access(*catalog, session.runner.current_role());
  for (const binder::RequiredPrivilege& required : plan.privileges) {
    const catalog::TablePtr table = catalog->FindTableByOid(required.object);
    if (required.role == 0 && table != nullptr && !table->is_virtual)
      SQL_RETURN_IF_ERROR(access.RequireOnSchema(table->schema_oid, catalog::kUsagePrivilege));
  }
  return {};
}

}  // namespace

sql::SqlStatus RunPrepare(const UtilityCall& call, const parser::PrepareStmt& stmt) {
  const Query& query = *call.portal.query;
  SQL_RETURN_IF_ERROR(call.session.prepared.CheckCanAdd(stmt.name));
  Prepared prepared;
  prepared.from_sql = true;
  prepared.own_text = query.own_text;
  prepared.created = call.session.runner.functions().StatementTimestamp();
  if (!IsPlanned(*stmt.statement)) return sql::FeatureNotSupported("PREPARE of SELECT INTO");
  prepared.query = MakeQuery(query.text, stmt.statement);
  prepared.query->own_text = query.own_text;
  if (!stmt.types.empty()) {
    SQL_ASSIGN_OR_RETURN(
        prepared.query->given_types,
        binder::BindTypeNames(stmt.types, call.session.runner.BindOptionsFor(
                                              call.session.runner.LookupCatalog(), query.text)));
  }
  SQL_ASSIGN_OR_RETURN(planner::PlanRef plan,
                       call.session.runner.PlanForDescribe(&prepared.query, nullptr));
  SQL_RETURN_IF_ERROR(CheckMayPrepare(call.session, *plan));
  prepared.param_types = ParamTypes(*plan);
  prepared.result_types = ResultTypes(*plan);
  return call.session.prepared.Add(stmt.name, std::move(prepared));
}

sql::SqlResult<Portal> PortalForExecute(const SessionParts& session,
                                        const parser::ExecuteStmt& stmt, std::string_view text) {
  SQL_ASSIGN_OR_RETURN(const PreparedPtr prepared, FindForExecute(session, stmt.name));
  SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan,
                       session.runner.PlanForDescribe(&prepared->query, &prepared->param_types));
  Portal inner;
  inner.query = prepared->query;
  inner.param_types = prepared->param_types;
  inner.result_types = prepared->result_types;
  inner.history = prepared->history;
  if (stmt.args.size() != inner.param_types.size()) {
    return sql::SqlStatus("42601",
                          "wrong number of parameters for prepared statement \"" + stmt.name + "\"")
        .WithDetail("Expected " + std::to_string(inner.param_types.size()) +
                    " parameters but got " + std::to_string(stmt.args.size()) + ".");
  }
  sql::EvalContext eval;
  eval.session = &session.runner.functions();
  eval.extra_float_digits = static_cast<int>(session.settings.Int(SettingId::kExtraFloatDigits));
  const binder::BindOptions options =
      session.runner.BindOptionsFor(session.runner.StatementCatalog(), text);
  for (size_t i = 0; i < stmt.args.size(); ++i) {
    sql::Type type = plan->param_types[i];
    type.typmod = -1;
    auto bound = binder::BindConstant(*stmt.args[i], type, options);
    if (bound.sqlstate() == "42846") {
      const auto own = binder::BindConstant(*stmt.args[i], sql::Type{0}, options);
      if (!own.ok()) return own.status();
      return sql::SqlStatus("42804", "parameter $" + std::to_string(i + 1) + " of type " +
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

sql::SqlStatus RunExecute(const UtilityCall& call, const parser::ExecuteStmt& stmt) {
  SQL_ASSIGN_OR_RETURN(Portal inner, PortalForExecute(call.session, stmt, call.portal.query->text));
  inner.formats = call.portal.formats;
  return call.session.runner.RunPlanned(&inner, 0, call.auto_commit, &call.outcome, nullptr);
}

sql::SqlResult<AnswerColumns> DescribeExecute(const SessionParts& session,
                                              const parser::ExecuteStmt& stmt) {
  SQL_ASSIGN_OR_RETURN(const PreparedPtr prepared, FindForExecute(session, stmt.name));
  return DescribeQuery(session, &prepared->query, prepared->param_types);
}

sql::SqlStatus RunDeallocate(const UtilityCall& call, const parser::DeallocateStmt& stmt) {
  if (stmt.name.empty()) {
    call.outcome.tag = "DEALLOCATE ALL";
    call.session.prepared.DropNamed();
    return {};
  }
  call.outcome.tag = "DEALLOCATE";
  SQL_RETURN_IF_ERROR(call.session.prepared.Find(stmt.name).status());
  call.session.prepared.Drop(stmt.name);
  return {};
}

}  // namespace borealis::session
