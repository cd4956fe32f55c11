// Gives the ddl module what it needs of a session, and ties the life of the session's temporary
// objects to the session and its transactions.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "writer-node/ddl/ddl.h"
#include "writer-node/session/statement_context.h"
#include "writer-node/session/usage/session_usage.h"

namespace borealis::session {

class DdlHost final : public ddl::Host, public TransactionHooks {
 public:
  explicit DdlHost(StatementContext& context) : context_(context) {}

  const std::string& temporary_schema() const { return temporary_schema_; }
  // Returns whether the failed statement has committed steps, so that it must not run again.
  bool TakeFailedInSteps() { return std::exchange(in_steps_, false); }
  // A statement that runs again after a wait for a lock does not repeat its notices.
  void BeginTurn(bool again);

  txn::Txn* txn() override { return context_.txn(); }
  catalog::Catalog* catalog() override { return context_.services().catalog; }
  sql::SessionContext* functions() override { return &context_.functions(); }
  ddl::CodeServices* code() override;
  sql::SqlResult<catalog::SnapshotPtr> ExactCatalog() override { return context_.ExactCatalog(); }
  binder::BindOptions BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                     std::string_view text) override;
  void Notice(std::string sqlstate, std::string message, std::string detail) override;
  void Warn(std::string sqlstate, std::string message) override;
  sql::SqlStatus RequireOwnTransaction(std::string_view command) override;
  sql::SqlResult<std::vector<ddl::QueryColumn>> DescribeQuery(const parser::Statement& query,
                                                              std::string_view text) override;
  sql::SqlStatus RunQuery(const parser::Statement& query, std::string_view text,
                          const ddl::RowSink& sink) override;
  sql::SqlResult<std::string> ClaimTemporarySchema() override;
  void RequestOnCommitActions() override { has_on_commit_actions_ = true; }
  std::shared_ptr<catalog::IndexBuildRow> ShowIndexBuild() override;
  catalog::TransactionUsage* usage() override { return SessionUsage::Of(context_).transaction(); }
  bool WriterIsStopping() override { return context_.manager().draining(); }

  bool needs_loop_lock() const override { return false; }
  sql::SqlStatus BeforeCommit() override;
  sql::SqlStatus OnDiscardTemporary() override;
  void OnSessionEnd() override;

 private:
  StatementContext& context_;
  std::string temporary_schema_;  // empty until it is claimed
  catalog::Oid database_ = 0;     // of the temporary schema
  bool has_on_commit_actions_ = false;
  bool in_steps_ = false;
  std::set<std::string> notices_;  // of the running statement
  bool again_ = false;
};

}  // namespace borealis::session
