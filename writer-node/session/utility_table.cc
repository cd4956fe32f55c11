// Lists the statements that a session runs itself. A new one is a row here and its handler.
#include <algorithm>
#include <utility>

#include "common/env/loop_lock.h"
#include "common/sql/sqlstate.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/table_commands.h"
#include "writer-node/session/utility.h"

namespace borealis::session {
namespace {

sql::SqlStatus RunDoOrCall(const UtilityCall& call) {
  return call.session.runner.code().RunForClient(&call.portal, &call.outcome.tag);
}

sql::SqlResult<AnswerColumns> DescribeCallStmt(const SessionParts& session, const Query& query) {
  std::vector<planner::OutputColumn> columns;
  SQL_ASSIGN_OR_RETURN(const bool has_rows, session.runner.code().DescribeCall(query, &columns));
  return has_rows ? AnswerColumns(std::move(columns)) : AnswerColumns();
}

sql::SqlStatus RunCopyStmt(const UtilityCall& call, const parser::CopyStmt& stmt) {
  return call.session.runner.RunCopy(stmt, *call.portal.query, &call.outcome);
}

sql::SqlStatus RunVacuum(const UtilityCall& call, const parser::VacuumStmt& stmt) {
  call.outcome.tag = stmt.vacuum ? "VACUUM" : "ANALYZE";
  return ExecuteVacuum(call.session.runner, stmt);
}

sql::SqlStatus RunLock(const UtilityCall& call, const parser::LockStmt& stmt) {
  SQL_RETURN_IF_ERROR(call.RequireBlock("LOCK TABLE"));
  return ExecuteLock(call.session.runner, stmt);
}

// Commits are on a majority's disks before they are answered: there is nothing to do.
sql::SqlStatus RunCheckpoint(const UtilityCall& call) {
  const catalog::SnapshotPtr snapshot = call.session.runner.StatementCatalog();
  const catalog::RoleAccess access(*snapshot, call.session.role.current());
  if (access.unrestricted() || access.HasPrivilegesOf(catalog::kCheckpointRoleOid)) return {};
  return {sql::sqlstate::kInsufficientPrivilege,
          "must be superuser or have privileges of pg_checkpoint to do CHECKPOINT"};
}

// These two give a handler the statement as the type that it takes.
template <auto Handler>
sql::SqlStatus Runs(const UtilityCall& call) {
  const auto apply = [&]<typename Stmt>(sql::SqlStatus (*run)(const UtilityCall&, const Stmt&)) {
    return run(call, static_cast<const Stmt&>(*call.portal.query->statement));
  };
  return apply(Handler);
}

template <auto Handler>
sql::SqlResult<AnswerColumns> Describes(const SessionParts& session, const Query& query) {
  SQL_RETURN_IF_ERROR(session.block.CheckUsable());
  const auto apply = [&]<typename Stmt>(sql::SqlResult<AnswerColumns> (*describe)(
                         const SessionParts&, const Stmt&)) {
    return describe(session, static_cast<const Stmt&>(*query.statement));
  };
  return apply(Handler);
}

}  // namespace

const UtilityStatement* FindUtilityStatement(parser::StatementKind kind) {
  using enum parser::StatementKind;
  static constexpr UtilityStatement kStatements[] = {
      // kind, tag, run, describe, takes_snapshot
      {kTransaction, "", Runs<RunTransactionStmt>, nullptr, false},
      {kSet, "", Runs<RunSet>, nullptr, false},
      {kShow, "SHOW", Runs<RunShow>, Describes<DescribeShow>, false},
      {kDiscard, "", Runs<RunDiscard>, nullptr, true},
      {kNotify, "", Runs<RunNotify>, nullptr, false},
      {kPrepare, "PREPARE", Runs<RunPrepare>, nullptr, false},
      {kExecute, "", Runs<RunExecute>, Describes<DescribeExecute>, false},
      {kDeallocate, "", Runs<RunDeallocate>, nullptr, false},
      {kExplain, "EXPLAIN", Runs<RunExplain>, Describes<DescribeExplain>, false},
      {kDeclareCursor, "DECLARE CURSOR", Runs<RunDeclare>, nullptr, false},
      {kFetch, "", Runs<RunFetch>, Describes<DescribeFetch>, false},
      {kCloseCursor, "", Runs<RunCloseCursor>, nullptr, false},
      {kDo, "", RunDoOrCall, nullptr, false},
      {kCall, "", RunDoOrCall, DescribeCallStmt, false},
      {kCopy, "", Runs<RunCopyStmt>, nullptr, true},
      {kSetConstraints, "SET CONSTRAINTS", Runs<RunSetConstraints>, nullptr, true},
      {kVacuum, "", Runs<RunVacuum>, nullptr, true},
      {kLock, "LOCK TABLE", Runs<RunLock>, nullptr, true},
      {kCheckpoint, "CHECKPOINT", RunCheckpoint, nullptr, false},
      {kLoad, "LOAD", Runs<RunLoad>, nullptr, false},
  };
  const UtilityStatement* found = std::ranges::find(kStatements, kind, &UtilityStatement::kind);
  return found == std::end(kStatements) ? nullptr : found;
}

sql::SqlResult<AnswerColumns> DescribeUtility(const SessionParts& session, const Query& query) {
  const UtilityStatement* utility = FindUtilityStatement(query.statement->kind);
  if (utility == nullptr || utility->describe == nullptr) return AnswerColumns();
  env::HoldLoopLock();
  return utility->describe(session, query);
}

sql::SqlResult<AnswerColumns> DescribeQuery(const SessionParts& session, QueryPtr* query,
                                            const std::vector<uint32_t>& param_types) {
  const parser::Statement* statement = (*query)->statement.get();
  if (statement == nullptr) return AnswerColumns();
  if (!IsPlanned(*statement)) return DescribeUtility(session, **query);
  SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan,
                       session.runner.PlanForDescribe(query, &param_types));
  if (!PlanReturnsRows(*plan)) return AnswerColumns();
  AnswerColumns columns = plan->columns;
  columns->resize(plan->visible);
  return columns;
}

sql::SqlStatus UtilityCall::RequireBlock(std::string_view command) const {
  if (in_block) return {};
  return {sql::sqlstate::kNoActiveSqlTransaction,
          std::string(command) + " can only be used in transaction blocks"};
}

void UtilityCall::WarnOutsideBlock(std::string_view command) const {
  const sql::SqlStatus status = RequireBlock(command);
  if (!status.ok()) session.runner.functions().Notify(sql::NoticeLevel::kWarning, status.error());
}

}  // namespace borealis::session
