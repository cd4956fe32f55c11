// Implements EXPLAIN.
#include "writer-node/planner/explain.h"

#include "writer-node/planner/parallel.h"
#include "writer-node/session/session.h"

namespace borealis::session {

sql::SqlStatus Session::RunExplain(const parser::ExplainStmt& stmt, Portal* portal,
                                   bool auto_commit, Outcome* outcome) {
  outcome->tag = "EXPLAIN";
  SQL_RETURN_IF_ERROR(UtilityColumns(*portal->query, &portal->columns).status());
  const auto now_us = [this] {
    return static_cast<int64_t>((services_.loop->clock().Monotonic() - statement_began_).count());
  };
  planner::Profile profile;  // before the portal, whose execution borrows it
  Portal inner = InnerPortal(*portal);
  if (stmt.statement->kind == parser::StatementKind::kExecute) {
    const auto& execute = static_cast<const parser::ExecuteStmt&>(*stmt.statement);
    SQL_ASSIGN_OR_RETURN(inner, PortalForExecute(execute, portal->query->text));
  }
  if (inner.query == nullptr) return sql::FeatureNotSupported("EXPLAIN of a utility statement");
  const int64_t began = now_us();
  SQL_ASSIGN_OR_RETURN(planner::PlanRef plan, PlanForDescribe(&inner.query, &inner.param_types));
  profile.planning_us = now_us() - began;
  if (stmt.analyze) {
    if (stmt.timing) profile.now_us = now_us;
    inner.profile = &profile;
    Outcome ignored;
    SQL_RETURN_IF_ERROR(
        RunPlanned(&inner, 0, auto_commit, &ignored, [](const sql::Row&) { return SqlStatus(); }));
    profile.execution_us = now_us() - began - profile.planning_us;
    plan = inner.plan;
  } else if (!plan->privileges.empty()) {
    SQL_RETURN_IF_ERROR(KeepStreamingPortals(portal));
    block_.txn()->BeginStatement();
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, ExactCatalog());
    SQL_ASSIGN_OR_RETURN(
        plan, PlanWithTypes(&inner.query, inner.param_types, snapshot, ScopeFor(*snapshot)));
    SQL_RETURN_IF_ERROR(CheckPrivileges(*plan, *snapshot));
  }
  SQL_ASSIGN_OR_RETURN(profile.parallel_query, settings_.Show(planner::kParallelQuerySetting));
  for (const std::string& line : planner::ExplainPlan(*plan, stmt, profile)) {
    SQL_RETURN_IF_ERROR(portal->kept.Append({sql::Datum::String(line)}));
  }
  return {};
}

}  // namespace borealis::session
