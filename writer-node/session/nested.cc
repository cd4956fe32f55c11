// Implements StatementContext: nested statements, and the start of a catalog change.
#include <memory>
#include <utility>

#include "writer-node/session/session.h"
#include "writer-node/session/table_locks.h"

namespace borealis::session {
namespace {

constexpr int kNestingMax = 16;

sql::SqlError NoticeFields(std::string sqlstate, std::string message, std::string detail) {
  sql::SqlError notice;
  notice.sqlstate = std::move(sqlstate);
  notice.message = std::move(message);
  notice.detail = std::move(detail);
  return notice;
}

}  // namespace

void StatementContext::Notice(std::string sqlstate, std::string message, std::string detail) {
  functions().Notify(sql::NoticeLevel::kNotice,
                     NoticeFields(std::move(sqlstate), std::move(message), std::move(detail)));
}

void StatementContext::Warn(std::string sqlstate, std::string message, std::string detail) {
  functions().Notify(sql::NoticeLevel::kWarning,
                     NoticeFields(std::move(sqlstate), std::move(message), std::move(detail)));
}

sql::SqlResult<NestedResult> StatementContext::RunNestedSql(std::string_view text,
                                                            const NestedOptions& options) {
  SQL_ASSIGN_OR_RETURN(const auto statements, parser::Parse(text));
  if (statements.size() != 1) return sql::InternalError("nested SQL must be one statement");
  auto result = RunNested(*statements[0].statement, text, options);
  if (!result.ok()) result.status().set_position(0);
  return result;
}

sql::SqlResult<catalog::SnapshotPtr> Session::BeginCatalogChange() {
  block_.txn()->BeginStatement();
  SQL_ASSIGN_OR_RETURN(catalog::SnapshotPtr snapshot, ExactCatalog());
  SQL_RETURN_IF_ERROR(RecordCatalogRead());
  // A session outlives DROP ROLE, but must not make objects that belong to nobody.
  if (snapshot->FindRoleByOid(current_role()) == nullptr) {
    return SqlStatus("42704",
                     "role " + std::to_string(current_role()) + " was concurrently dropped");
  }
  block_.set_has_ddl();
  block_.set_has_queried();
  return snapshot;
}

sql::SqlStatus Session::RequireOwnTransaction(std::string_view command) {
  if (began_transaction_ && !several_statements_) return {};
  return {"25001", std::string(command) + " cannot run inside a transaction block"};
}

// The portal does not own the statement, and must not outlive it.
sql::SqlResult<Portal> Session::NestedPortal(const parser::Statement& statement,
                                             std::string_view text, const NestedOptions& options) {
  if (!IsPlanned(statement)) return sql::FeatureNotSupported("a nested utility statement");
  const Query* inner = ddl_portal_ != nullptr ? ddl_portal_->query->inner.get() : nullptr;
  if (inner != nullptr && inner->statement.get() == &statement) return ddl_portal_->Inner();
  Portal portal;
  portal.query = MakeQuery(text, {std::shared_ptr<void>(), &statement}, options.param_types);
  portal.param_types = options.param_types;
  portal.params = options.params;
  return portal;
}

sql::SqlResult<NestedResult> Session::RunNested(const parser::Statement& statement,
                                                std::string_view text,
                                                const NestedOptions& options) {
  if (nesting_ >= kNestingMax) return SqlStatus("54001", "stack depth limit exceeded");
  SQL_ASSIGN_OR_RETURN(Portal portal, NestedPortal(statement, text, options));
  portal.check_privileges = options.check_privileges;
  NestedResult result;
  const auto run = [&]() -> SqlStatus {
    SQL_RETURN_IF_ERROR(StartPlanned(&portal, false));
    sql::Row row;
    while (true) {
      SQL_ASSIGN_OR_RETURN(const bool more, portal.Pull(&row));
      if (!more) return {};
      ++result.rows;
      row.resize(portal.plan->visible);
      if (options.sink != nullptr) SQL_RETURN_IF_ERROR(options.sink(row));
    }
  };
  ++nesting_;
  SqlStatus status = run();
  --nesting_;
  if (!status.ok()) return status;
  result.plan = portal.plan;
  if (portal.plan->command != planner::CommandKind::kSelect) {
    result.rows = portal.run->rows_affected();
  }
  portal.FinishRun();
  return result;
}

sql::SqlResult<planner::PlanRef> Session::PlanNested(const parser::Statement& statement,
                                                     std::string_view text) {
  SQL_ASSIGN_OR_RETURN(Portal portal, NestedPortal(statement, text, {}));
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, ExactCatalog());
  return PlanWithTypes(&portal.query, portal.param_types, snapshot, ScopeFor(*snapshot),
                       LockForUtility(this));
}

}  // namespace borealis::session
