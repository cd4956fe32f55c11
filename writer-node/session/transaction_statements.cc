// Implements BEGIN, COMMIT, ROLLBACK, the statements on savepoints, and SET CONSTRAINTS.
#include "writer-node/executor/deferred.h"
#include "writer-node/executor/deferred_triggers.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/table_locks.h"
#include "writer-node/session/utility.h"

namespace borealis::session {
namespace {

sql::SqlStatus CommitBlock(const SessionParts& session, bool chain, std::string* tag) {
  const catalog::SnapshotPtr names = session.runner.StatementCatalog();
  session.portals.StopRuns();
  const PooledSession::FinalCommit commit(session.runner.pooled_session(),
                                          PooledSession::FinalCommit::kComplete, "COMMIT", chain);
  SQL_RETURN_IF_ERROR(session.block.Commit(chain, names.get(), tag));
  if (*tag == "COMMIT") session.runner.manager().metrics().commits.Add();
  return {};
}

}  // namespace

// An idle session has started an implicit transaction for the statement. To these statements that
// is the same as none.
sql::SqlStatus RunTransactionStmt(const UtilityCall& call, const parser::TransactionStmt& stmt) {
  using parser::TransactionKind;
  TransactionBlock& block = call.session.block;
  std::string& tag = call.outcome.tag;
  switch (stmt.what) {
    case TransactionKind::kBegin:
      tag = stmt.start ? "START TRANSACTION" : "BEGIN";
      return block.Begin(stmt.modes);
    case TransactionKind::kCommit:
      return CommitBlock(call.session, stmt.chain, &tag);
    case TransactionKind::kRollback:
      tag = "ROLLBACK";
      call.session.portals.StopRuns();
      return block.Rollback(stmt.chain);
    case TransactionKind::kSavepoint:
      tag = "SAVEPOINT";
      SQL_RETURN_IF_ERROR(call.session.portals.KeepStreaming());
      return block.SetSavepoint(stmt.savepoint);
    case TransactionKind::kRelease:
      tag = "RELEASE";
      return block.Release(stmt.savepoint);
    case TransactionKind::kRollbackTo:
      tag = "ROLLBACK";
      return block.RollbackTo(stmt.savepoint);
  }
  return sql::InternalError("unknown transaction statement");
}

sql::SqlStatus RunSetConstraints(const UtilityCall& call, const parser::SetConstraintsStmt& stmt) {
  StatementRunner& runner = call.session.runner;
  call.WarnOutsideBlock("SET CONSTRAINTS");
  const bool had_snapshot = static_cast<bool>(runner.txn()->snapshot());
  runner.txn()->BeginStatement();
  SetLockTimeouts(runner.settings(), runner.txn());
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, runner.ExactCatalog());
  const executor::ExecContext context = runner.MakeExecContext(snapshot, nullptr, false);
  const std::vector<std::string> path = runner.functions().SearchPath(/*with_implicit=*/true);
  SQL_RETURN_IF_ERROR(executor::SetConstraints(context, stmt.names, path, stmt.deferred));
  SQL_RETURN_IF_ERROR(executor::FireDeferredTriggers(context, /*all=*/false));
  // As in PostgreSQL, it does not fix the snapshot of repeatable read.
  if (!had_snapshot) runner.txn()->DropSnapshot();
  return {};
}

}  // namespace borealis::session
