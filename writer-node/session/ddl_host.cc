#include "writer-node/session/ddl_host.h"

#include <tuple>
#include <utility>

#include "common/env/loop_lock.h"
#include "writer-node/executor/deferred.h"
#include "writer-node/session/cluster_view.h"
#include "writer-node/session/code/code_session.h"

namespace borealis::session {

binder::BindOptions DdlHost::BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                            std::string_view text) {
  return context_.BindOptionsFor(catalog, text);
}

void DdlHost::BeginTurn(bool again) {
  again_ = again;
  if (!again) notices_.clear();
}

ddl::CodeServices* DdlHost::code() {
  return static_cast<CodeSession*>(context_.block().FindHooks(typeid(CodeSession)));
}

void DdlHost::Notice(std::string sqlstate, std::string message, std::string detail) {
  if (!notices_.insert(message).second && again_) return;
  context_.Notice(std::move(sqlstate), std::move(message), std::move(detail));
}

void DdlHost::Warn(std::string sqlstate, std::string message) {
  context_.Warn(std::move(sqlstate), std::move(message));
}

sql::SqlStatus DdlHost::RequireOwnTransaction(std::string_view command) {
  return context_.RequireOwnTransaction(command);
}

sql::SqlResult<std::vector<ddl::QueryColumn>> DdlHost::DescribeQuery(const parser::Statement& query,
                                                                     std::string_view text) {
  SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan, context_.PlanNested(query, text));
  std::vector<ddl::QueryColumn> columns;
  columns.reserve(plan->visible);
  for (size_t i = 0; i < plan->visible; ++i) {
    columns.push_back({plan->columns[i].name, plan->columns[i].type});
  }
  return columns;
}

sql::SqlStatus DdlHost::RunQuery(const parser::Statement& query, std::string_view text,
                                 const ddl::RowSink& sink) {
  NestedOptions options;
  options.sink = sink;
  return context_.RunNested(query, text, options).status();
}

sql::SqlResult<std::string> DdlHost::ClaimTemporarySchema() {
  if (temporary_schema_.empty()) {
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, ExactCatalog());
    SQL_ASSIGN_OR_RETURN_BASE(const catalog::Oid unique, catalog()->NewOid());
    database_ = snapshot->database().oid;
    temporary_schema_ = "pg_temp_" + std::to_string(unique);
  }
  return temporary_schema_;
}

std::shared_ptr<catalog::IndexBuildRow> DdlHost::ShowIndexBuild() {
  in_steps_ = true;
  return context_.manager().cluster().ShowIndexBuild(functions()->BackendPid(),
                                                     context_.session_role());
}

sql::SqlStatus DdlHost::BeforeCommit() {
  // A transaction that has written nothing has neither filled nor created such a table.
  if (!has_on_commit_actions_ || !txn()->has_writes()) return {};
  env::HoldLoopLock();
  SQL_RETURN_IF_ERROR(context_.functions().CheckCancel());
  if (executor::HasDeferredChecks(txn())) {
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, ExactCatalog());
    SQL_RETURN_IF_ERROR(
        executor::CheckDeferredConstraints(context_.MakeExecContext(snapshot, nullptr, false)));
  }
  txn()->BeginStatement();
  return ddl::RunOnCommitActions(*this);
}

sql::SqlStatus DdlHost::OnDiscardTemporary() {
  if (temporary_schema_.empty()) return {};
  SQL_RETURN_IF_ERROR(context_.BeginCatalogChange().status());
  return ddl::DiscardTemporary(*this);
}

void DdlHost::OnSessionEnd() {
  if (temporary_schema_.empty()) return;
  // There is nobody to report a failure to. The writer's next process drops what is left.
  std::ignore = catalog()->DropTemporarySchema(database_, temporary_schema_);
}

}  // namespace borealis::session
