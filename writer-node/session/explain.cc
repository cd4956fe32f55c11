// Implements EXPLAIN.
#include "writer-node/planner/explain.h"

#include "writer-node/planner/parallel.h"
#include "writer-node/session/custom_plans.h"
#include "writer-node/session/utility.h"

namespace borealis::session {

sql::SqlResult<AnswerColumns> DescribeExplain(const SessionParts& /*session*/,
                                              const parser::ExplainStmt& stmt) {
  const bool json = stmt.format == parser::ExplainFormat::kJson;
  const planner::OutputColumn column{"QUERY PLAN", {json ? sql::oid::kJson : sql::oid::kText, -1}};
  return AnswerColumns(std::vector{column});
}

sql::SqlStatus RunExplain(const UtilityCall& call, const parser::ExplainStmt& stmt) {
  const SessionParts& session = call.session;
  SQL_ASSIGN_OR_RETURN(AnswerColumns columns, DescribeExplain(session, stmt));
  call.portal.columns = *std::move(columns);
  const auto now_us = [&] { return static_cast<int64_t>(session.statement.Elapsed().count()); };
  planner::Profile profile;  // before the portal, whose execution borrows it
  Portal inner = call.portal.Inner();
  if (stmt.statement->kind == parser::StatementKind::kExecute) {
    const auto& execute = static_cast<const parser::ExecuteStmt&>(*stmt.statement);
    SQL_ASSIGN_OR_RETURN(inner, PortalForExecute(session, execute, call.portal.query->text));
  }
  if (inner.query == nullptr) return sql::FeatureNotSupported("EXPLAIN of a utility statement");
  const IoCounts* const io = CurrentIoCounts();
  if (io != nullptr) profile.io_before = *io;
  const int64_t began = now_us();
  SQL_ASSIGN_OR_RETURN(planner::PlanRef plan,
                       session.runner.PlanForDescribe(&inner.query, &inner.param_types));
  profile.planning_us = now_us() - began;
  if (stmt.analyze) {
    if (stmt.timing) profile.now_us = now_us;
    inner.profile = &profile;
    Outcome ignored;
    SQL_RETURN_IF_ERROR(session.runner.RunPlanned(
        &inner, 0, call.auto_commit, &ignored, [](const sql::Row&) { return sql::SqlStatus(); }));
    profile.execution_us = now_us() - began - profile.planning_us;
    if (io != nullptr) profile.io_after = *io;
    plan = inner.plan;
  } else if (!plan->privileges.empty() || !inner.params.empty()) {
    SQL_RETURN_IF_ERROR(session.portals.KeepStreaming());
    session.block.txn()->BeginStatement();
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, session.runner.ExactCatalog());
    SQL_ASSIGN_OR_RETURN(plan, PlanWithTypes(&inner.query, inner.param_types, snapshot,
                                             session.runner.ScopeFor(*snapshot), kWithoutLocks));
    SQL_RETURN_IF_ERROR(session.runner.CheckPrivileges(*plan, *snapshot));
    const PlanRequest request{*inner.query,
                              inner.params,
                              inner.history.get(),
                              snapshot,
                              session.runner.ScopeFor(*snapshot),
                              session.settings};
    profile.planning_us -= now_us();
    SQL_ASSIGN_OR_RETURN(plan, ChoosePlan(request, plan));
    profile.planning_us += now_us();
  }
  SQL_ASSIGN_OR_RETURN(profile.parallel_query,
                       session.settings.Show(planner::kParallelQuerySetting));
  for (const std::string& line : planner::ExplainPlan(*plan, stmt, profile)) {
    SQL_RETURN_IF_ERROR(call.portal.kept.Append({sql::Datum::String(line)}));
  }
  return {};
}

}  // namespace borealis::session
