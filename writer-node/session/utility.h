// Declares the statements that a session runs itself, and the table that finds their handlers.
// Statements that define objects have tables of their own: writer-node/ddl and session/access.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "writer-node/parser/ast_code.h"
#include "writer-node/parser/ast_utility.h"
#include "writer-node/session/session_parts.h"

namespace borealis::session {

// One execution of a utility statement. It runs in a transaction.
struct UtilityCall {
  // Fails with 25P01 unless `in_block`.
  sql::SqlStatus RequireBlock(std::string_view command) const;
  // Sends that error as a warning.
  void WarnOutsideBlock(std::string_view command) const;

  const SessionParts& session;
  Portal& portal;  // has the query, and takes the rows that are not sent at once
  Outcome& outcome;
  bool auto_commit;
  bool in_block;  // a block is open, or the statement is one of several
  bool extended;  // it was sent by Bind and Execute
};

// The columns of a statement's answer; none if it has no rows for the client.
using AnswerColumns = std::optional<std::vector<planner::OutputColumn>>;

// A row of the table in utility_table.cc.
struct UtilityStatement {
  parser::StatementKind kind;
  std::string_view tag;  // of CommandComplete; empty if `run` sets it
  sql::SqlStatus (*run)(const UtilityCall& call);
  // Null for a statement that never answers rows.
  sql::SqlResult<AnswerColumns> (*describe)(const SessionParts& session, const Query& query);
  bool takes_snapshot;  // it may change or lock what portals that are still streaming read
};

// Returns null for a statement of another kind.
const UtilityStatement* FindUtilityStatement(parser::StatementKind kind);
// Returns the columns of a statement that is not planned.
sql::SqlResult<AnswerColumns> DescribeUtility(const SessionParts& session, const Query& query);
// Returns the columns of any query. `query` and `param_types` are as for PlanWithTypes().
sql::SqlResult<AnswerColumns> DescribeQuery(const SessionParts& session, QueryPtr* query,
                                            const std::vector<uint32_t>& param_types);

// ---- transaction_statements.cc
sql::SqlStatus RunTransactionStmt(const UtilityCall& call, const parser::TransactionStmt& stmt);
sql::SqlStatus RunSetConstraints(const UtilityCall& call, const parser::SetConstraintsStmt& stmt);

// ---- auto_explain.cc
sql::SqlStatus RunLoad(const UtilityCall& call, const parser::LoadStmt& stmt);

// ---- set_and_show.cc
sql::SqlStatus RunSet(const UtilityCall& call, const parser::SetStmt& stmt);
sql::SqlStatus RunShow(const UtilityCall& call, const parser::ShowStmt& stmt);
sql::SqlResult<AnswerColumns> DescribeShow(const SessionParts& session,
                                           const parser::ShowStmt& stmt);
sql::SqlStatus RunDiscard(const UtilityCall& call, const parser::DiscardStmt& stmt);
// Changes any setting, also the roles and the transaction's modes. No text resets it.
sql::SqlStatus ChangeSetting(const SessionParts& session, std::string_view name,
                             const std::optional<std::string>& text, bool local);

// ---- exported_snapshots.cc
// Runs SET TRANSACTION SNAPSHOT.
sql::SqlStatus ImportSnapshot(const SessionParts& session, const std::string& id);

// ---- prepared.cc
sql::SqlStatus RunPrepare(const UtilityCall& call, const parser::PrepareStmt& stmt);
sql::SqlStatus RunExecute(const UtilityCall& call, const parser::ExecuteStmt& stmt);
sql::SqlResult<AnswerColumns> DescribeExecute(const SessionParts& session,
                                              const parser::ExecuteStmt& stmt);
sql::SqlStatus RunDeallocate(const UtilityCall& call, const parser::DeallocateStmt& stmt);
// Evaluates the arguments, whose locations point into `text`, and binds the prepared statement.
sql::SqlResult<Portal> PortalForExecute(const SessionParts& session,
                                        const parser::ExecuteStmt& stmt, std::string_view text);

// ---- cursors.cc
sql::SqlStatus RunDeclare(const UtilityCall& call, const parser::DeclareCursorStmt& stmt);
sql::SqlStatus RunFetch(const UtilityCall& call, const parser::FetchStmt& stmt);
sql::SqlResult<AnswerColumns> DescribeFetch(const SessionParts& session,
                                            const parser::FetchStmt& stmt);
sql::SqlStatus RunCloseCursor(const UtilityCall& call, const parser::CloseCursorStmt& stmt);

// ---- explain.cc
sql::SqlStatus RunExplain(const UtilityCall& call, const parser::ExplainStmt& stmt);
sql::SqlResult<AnswerColumns> DescribeExplain(const SessionParts& session,
                                              const parser::ExplainStmt& stmt);

// ---- listen.cc
sql::SqlStatus RunNotify(const UtilityCall& call, const parser::NotifyStmt& stmt);
// An empty name stands for all channels.
void Unlisten(const SessionParts& session, const std::string& channel);

}  // namespace borealis::session
