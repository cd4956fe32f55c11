// Makes the checks that all statements that are not planned share, and hands them on.
#include "writer-node/session/utility.h"

#include "common/env/loop_lock.h"
#include "writer-node/ddl/ddl.h"
#include "writer-node/session/access/statement_limits.h"
#include "writer-node/session/access/statements.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

using parser::StatementKind;

// What a failed block still accepts.
bool EndsBlock(const parser::Statement& statement) {
  if (statement.kind != StatementKind::kTransaction) return false;
  using enum parser::TransactionKind;
  const auto what = static_cast<const parser::TransactionStmt&>(statement).what;
  return what == kCommit || what == kRollback || what == kRollbackTo;
}

bool BeginsOrCommits(const parser::Statement& statement) {
  if (statement.kind != StatementKind::kTransaction) return false;
  const auto what = static_cast<const parser::TransactionStmt&>(statement).what;
  return what == parser::TransactionKind::kBegin || what == parser::TransactionKind::kCommit;
}

// Returns the name of a statement that a read-only transaction refuses; empty for any other.
std::string WritingCommand(const parser::Statement& statement) {
  if (statement.kind == StatementKind::kCopy) {
    return static_cast<const parser::CopyStmt&>(statement).from ? "COPY FROM" : "";
  }
  if (binder::IsDdl(statement)) return std::string(ddl::CommandTag(statement));
  return std::string(AccessStatementTag(statement));
}

}  // namespace

sql::SqlStatus Session::RunUtility(Portal* portal, bool auto_commit, Outcome* outcome) {
  const QueryPtr query = portal->query;
  const parser::Statement& stmt = *query->statement;
  if (!BeginsOrCommits(stmt)) env::HoldLoopLock();
  if (!EndsBlock(stmt)) SQL_RETURN_IF_ERROR(block_.CheckUsable());
  SQL_RETURN_IF_ERROR(statement_.CancelStatus());
  audit_.LogUtility(*portal);
  SQL_RETURN_IF_ERROR(CheckStatementLimits(rights(), stmt));
  const std::string writing = WritingCommand(stmt);
  if (block_.read_only() && !writing.empty()) {
    return {"25006", "cannot execute " + writing + " in a read-only transaction"};
  }
  const UtilityStatement* utility = FindUtilityStatement(stmt.kind);
  if (!writing.empty() || (utility != nullptr && utility->takes_snapshot)) {
    SQL_RETURN_IF_ERROR(portals_.KeepStreaming());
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
  if (utility == nullptr) return sql::InternalError("unknown utility statement");
  outcome->tag = utility->tag;
  const bool in_block = block_.state() == TransactionBlock::State::kBlock || several_statements_;
  return utility->run({parts_, *portal, *outcome, auto_commit, in_block, in_extended_});
}

}  // namespace borealis::session
