// Dispatches the statements that are not planned, and runs transaction control.
#include "writer-node/catalog/privileges.h"
#include "writer-node/ddl/ddl.h"
#include "writer-node/executor/deferred.h"
#include "writer-node/executor/deferred_triggers.h"
#include "writer-node/session/access/statements.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session.h"
#include "writer-node/session/table_commands.h"

namespace borealis::session {
namespace {

using parser::StatementKind;

planner::OutputColumn TextColumn(std::string name) {
  return {std::move(name), {sql::oid::kText, -1}};
}

// What a failed block still accepts.
bool EndsBlock(const parser::Statement& statement) {
  if (statement.kind != StatementKind::kTransaction) return false;
  using enum parser::TransactionKind;
  const auto what = static_cast<const parser::TransactionStmt&>(statement).what;
  return what == kCommit || what == kRollback || what == kRollbackTo;
}

// Returns the name of a statement that a read-only transaction refuses; empty for any other.
std::string WritingCommand(const parser::Statement& statement) {
  if (statement.kind == StatementKind::kCopy) {
    return static_cast<const parser::CopyStmt&>(statement).from ? "COPY FROM" : "";
  }
  if (binder::IsDdl(statement)) return std::string(ddl::CommandTag(statement));
  return std::string(AccessStatementTag(statement));
}

// Returns whether the statement takes a snapshot of its own, which open portals must not see.
bool TakesSnapshot(const parser::Statement& statement) {
  using enum StatementKind;
  return !WritingCommand(statement).empty() || statement.kind == kCopy || statement.kind == kLock ||
         statement.kind == kVacuum || statement.kind == kSetConstraints ||
         statement.kind == kDiscard;
}

}  // namespace

sql::SqlStatus Session::RequireBlock(std::string_view command) const {
  if (block_.state() == TransactionBlock::State::kBlock || several_statements_) return {};
  return {"25P01", std::string(command) + " can only be used in transaction blocks"};
}

void Session::WarnOutsideBlock(std::string_view command) {
  const SqlStatus status = RequireBlock(command);
  if (!status.ok()) Notify(sql::NoticeLevel::kWarning, status.error());
}

Portal Session::InnerPortal(const Portal& outer) {
  Portal inner;
  inner.query = outer.query->inner;
  inner.param_types = outer.param_types;
  inner.params = outer.params;
  return inner;
}

sql::SqlStatus Session::RunUtility(Portal* portal, bool auto_commit, Outcome* outcome) {
  const QueryPtr query = portal->query;
  const parser::Statement& stmt = *query->statement;
  if (!EndsBlock(stmt)) SQL_RETURN_IF_ERROR(block_.CheckUsable());
  SQL_RETURN_IF_ERROR(CancelStatus());
  const std::string writing = WritingCommand(stmt);
  if (block_.read_only() && !writing.empty()) {
    return {"25006", "cannot execute " + writing + " in a read-only transaction"};
  }
  if (TakesSnapshot(stmt)) {
    SQL_RETURN_IF_ERROR(KeepStreamingPortals(portal));
    block_.txn()->set_lock_timeout(
        std::chrono::milliseconds(settings_.Int(SettingId::kLockTimeout)));
  }
  if (binder::IsDdl(stmt)) {
    ddl_portal_ = portal;
    SqlStatus status = RunDdl(*query, outcome);
    ddl_portal_ = nullptr;
    return status;
  }
  outcome->tag = AccessStatementTag(stmt);
  if (!outcome->tag.empty()) return ExecuteAccessStatement(*this, stmt);
  return DispatchUtility(portal, auto_commit, outcome);
}

sql::SqlStatus Session::DispatchUtility(Portal* portal, bool auto_commit, Outcome* outcome) {
  using enum StatementKind;
  const Query& query = *portal->query;
  const parser::Statement& stmt = *query.statement;
  if (stmt.kind == kTransaction) {
    return RunTransactionStmt(static_cast<const parser::TransactionStmt&>(stmt), portal, outcome);
  }
  if (stmt.kind == kSet) return RunSet(static_cast<const parser::SetStmt&>(stmt), outcome);
  if (stmt.kind == kShow)
    return RunShow(static_cast<const parser::ShowStmt&>(stmt), portal, outcome);
  if (stmt.kind == kDiscard)
    return RunDiscard(static_cast<const parser::DiscardStmt&>(stmt), outcome);
  if (stmt.kind == kNotify) return RunNotify(static_cast<const parser::NotifyStmt&>(stmt), outcome);
  if (stmt.kind == kPrepare)
    return RunPrepare(static_cast<const parser::PrepareStmt&>(stmt), query, outcome);
  if (stmt.kind == kExecute) {
    return RunExecute(static_cast<const parser::ExecuteStmt&>(stmt), portal, auto_commit, outcome);
  }
  if (stmt.kind == kDeallocate)
    return RunDeallocate(static_cast<const parser::DeallocateStmt&>(stmt), outcome);
  if (stmt.kind == kExplain) {
    return RunExplain(static_cast<const parser::ExplainStmt&>(stmt), portal, auto_commit, outcome);
  }
  if (stmt.kind == kDeclareCursor) {
    return RunDeclare(static_cast<const parser::DeclareCursorStmt&>(stmt), *portal, outcome);
  }
  if (stmt.kind == kFetch)
    return RunFetch(static_cast<const parser::FetchStmt&>(stmt), portal, outcome);
  if (stmt.kind == kCloseCursor)
    return RunCloseCursor(static_cast<const parser::CloseCursorStmt&>(stmt), outcome);
  if (stmt.kind == kDo || stmt.kind == kCall) return code_->RunForClient(portal, &outcome->tag);
  if (stmt.kind == kCopy)
    return RunCopy(static_cast<const parser::CopyStmt&>(stmt), query, outcome);
  if (stmt.kind == kSetConstraints) {
    return RunSetConstraints(static_cast<const parser::SetConstraintsStmt&>(stmt), outcome);
  }
  if (stmt.kind == kVacuum) {
    const auto& vacuum = static_cast<const parser::VacuumStmt&>(stmt);
    outcome->tag = vacuum.vacuum ? "VACUUM" : "ANALYZE";
    return ExecuteVacuum(*this, vacuum);
  }
  if (stmt.kind == kLock) {
    outcome->tag = "LOCK TABLE";
    SQL_RETURN_IF_ERROR(RequireBlock("LOCK TABLE"));
    return ExecuteLock(*this, static_cast<const parser::LockStmt&>(stmt));
  }
  if (stmt.kind != kCheckpoint) return sql::InternalError("unknown utility statement");
  // Commits are on a majority's disks before they are answered: there is nothing to do.
  outcome->tag = "CHECKPOINT";
  const catalog::SnapshotPtr snapshot = StatementCatalog();
  const catalog::RoleAccess access(*snapshot, current_role());
  if (access.Owns(catalog::kCheckpointRoleOid)) return {};
  return {"42501", "must be superuser or have privileges of pg_checkpoint to do CHECKPOINT"};
}

sql::SqlStatus Session::RunSetConstraints(const parser::SetConstraintsStmt& stmt,
                                          Outcome* outcome) {
  outcome->tag = "SET CONSTRAINTS";
  WarnOutsideBlock(outcome->tag);
  block_.txn()->BeginStatement();
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, ExactCatalog());
  const executor::ExecContext context = MakeExecContext(snapshot, nullptr, false);
  SQL_RETURN_IF_ERROR(executor::SetConstraints(context, stmt.names,
                                               SearchPath(/*with_implicit=*/true), stmt.deferred));
  return executor::FireDeferredTriggers(context, /*all=*/false);
}

sql::SqlStatus Session::RunTransactionStmt(const parser::TransactionStmt& stmt, Portal* portal,
                                           Outcome* outcome) {
  using parser::TransactionKind;
  // The work's own implicit transaction must not hide that there was none. RunInTransaction started
  // one if the session was idle; to these statements it is the same as none.
  switch (stmt.what) {
    case TransactionKind::kBegin:
      outcome->tag = stmt.start ? "START TRANSACTION" : "BEGIN";
      return block_.Begin(stmt.modes);
    case TransactionKind::kCommit: {
      catalog::SnapshotPtr names = statement_catalog_ ? statement_catalog_ : LatestCatalog();
      StopRuns();
      const PooledSession::FinalCommit commit(pooled_.get(), PooledSession::FinalCommit::kComplete,
                                              "COMMIT", stmt.chain);
      SqlStatus status = block_.Commit(stmt.chain, names.get(), &outcome->tag);
      if (status.ok() && outcome->tag == "COMMIT") manager_->metrics().commits.Add();
      if (status.ok() && stmt.chain) DropTransactionPortals(portal);
      return status;
    }
    case TransactionKind::kRollback:
      outcome->tag = "ROLLBACK";
      StopRuns();
      SQL_RETURN_IF_ERROR(block_.Rollback(stmt.chain));
      if (stmt.chain) DropTransactionPortals(portal);
      return {};
    case TransactionKind::kSavepoint:
      outcome->tag = "SAVEPOINT";
      SQL_RETURN_IF_ERROR(KeepStreamingPortals(portal));
      return block_.SetSavepoint(stmt.savepoint);
    case TransactionKind::kRelease:
      outcome->tag = "RELEASE";
      SQL_RETURN_IF_ERROR(block_.Release(stmt.savepoint));
      // Their fate is that of the savepoint before it from here on.
      for (auto& [name, other] : portals_) {
        other.savepoints = std::min(other.savepoints, block_.savepoints());
      }
      return {};
    case TransactionKind::kRollbackTo:
      outcome->tag = "ROLLBACK";
      SQL_RETURN_IF_ERROR(block_.RollbackTo(stmt.savepoint));
      DropUndonePortals(portal);
      return {};
  }
  return sql::InternalError("unknown transaction statement");
}

sql::SqlResult<bool> Session::UtilityColumns(const Query& query,
                                             std::vector<planner::OutputColumn>* columns) {
  const parser::Statement& stmt = *query.statement;
  if (stmt.kind == StatementKind::kCall) return code_->DescribeCall(query, columns);
  const bool may_answer =
      stmt.kind == StatementKind::kShow || stmt.kind == StatementKind::kExplain ||
      stmt.kind == StatementKind::kFetch || stmt.kind == StatementKind::kExecute;
  if (may_answer) SQL_RETURN_IF_ERROR(block_.CheckUsable());
  if (stmt.kind == StatementKind::kShow) {
    const std::string& name = static_cast<const parser::ShowStmt&>(stmt).name;
    if (name == "all") {
      *columns = {TextColumn("name"), TextColumn("setting"), TextColumn("description")};
      return true;
    }
    SQL_RETURN_IF_ERROR(settings_.Show(name).status());
    const SettingDefinition* definition = FindSettingDefinition(name);
    *columns = {TextColumn(definition != nullptr ? std::string(definition->name) : name)};
  } else if (stmt.kind == StatementKind::kExplain) {
    *columns = {TextColumn("QUERY PLAN")};
    if (static_cast<const parser::ExplainStmt&>(stmt).format == parser::ExplainFormat::kJson) {
      columns->front().type = {sql::oid::kJson};
    }
  } else if (stmt.kind == StatementKind::kFetch) {
    const auto& fetch = static_cast<const parser::FetchStmt&>(stmt);
    if (fetch.move) return false;
    SQL_ASSIGN_OR_RETURN(const Portal* cursor, FindCursor(fetch.cursor));
    *columns = cursor->plan->columns;
    columns->resize(cursor->plan->visible);
  } else if (stmt.kind == StatementKind::kExecute) {
    SQL_ASSIGN_OR_RETURN(Prepared* const prepared,
                         FindForExecute(static_cast<const parser::ExecuteStmt&>(stmt).name));
    bool has_rows = false;
    SQL_RETURN_IF_ERROR(DescribeQuery(&prepared->query, prepared->param_types, columns, &has_rows));
    return has_rows;
  }
  return may_answer;
}

}  // namespace borealis::session
