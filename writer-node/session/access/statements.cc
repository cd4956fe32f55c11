#include "writer-node/session/access/statements.h"

#include "writer-node/catalog/lock_for_change.h"
#include "writer-node/session/access/catalog_change.h"
#include "writer-node/session/table_locks.h"

namespace borealis::session {
namespace {

struct AccessStatement {
  parser::StatementKind kind;
  std::string_view tag;
  sql::SqlStatus (*execute)(CatalogChange&, const parser::Statement&);
};

template <typename Stmt, sql::SqlStatus (*Execute)(CatalogChange&, const Stmt&)>
sql::SqlStatus Downcast(CatalogChange& change, const parser::Statement& statement) {
  return Execute(change, static_cast<const Stmt&>(statement));
}

const AccessStatement* FindAccessStatement(parser::StatementKind kind) {
  using enum parser::StatementKind;
  static constexpr AccessStatement kStatements[] = {
      {kCreateDatabase, "CREATE DATABASE", Downcast<parser::DatabaseStmt, CreateDatabase>},
      {kAlterDatabase, "ALTER DATABASE", Downcast<parser::DatabaseStmt, AlterDatabase>},
      {kDropDatabase, "DROP DATABASE", Downcast<parser::DatabaseStmt, DropDatabase>},
      {kAlterSettings, "ALTER DATABASE", Downcast<parser::AlterSettingsStmt, AlterSettings>},
      {kCreateRole, "CREATE ROLE", Downcast<parser::RoleStmt, CreateRole>},
      {kAlterRole, "ALTER ROLE", Downcast<parser::RoleStmt, AlterRole>},
      {kDropRole, "DROP ROLE", Downcast<parser::RoleListStmt, DropRoles>},
      {kGrantRole, "GRANT ROLE", Downcast<parser::GrantRoleStmt, GrantRoles>},
      {kGrant, "GRANT", Downcast<parser::GrantStmt, GrantPrivileges>},
      {kAlterDefaultPrivileges, "ALTER DEFAULT PRIVILEGES",
       Downcast<parser::AlterDefaultPrivilegesStmt, AlterDefaultPrivileges>},
      {kAlterOwner, "ALTER TYPE", Downcast<parser::AlterOwnerStmt, AlterOwner>},
      {kReassignOwned, "REASSIGN OWNED", Downcast<parser::RoleListStmt, ReassignOwned>},
      {kDropOwned, "DROP OWNED", Downcast<parser::RoleListStmt, DropOwned>},
      {kComment, "COMMENT", Downcast<parser::CommentStmt, SetComment>}};
  for (const AccessStatement& statement : kStatements) {
    if (statement.kind == kind) return &statement;
  }
  return nullptr;
}

}  // namespace

std::string_view AccessStatementTag(const parser::Statement& statement) {
  using enum parser::StatementKind;
  const AccessStatement* found = FindAccessStatement(statement.kind);
  if (found == nullptr) return "";
  if (statement.kind == kAlterSettings) {
    if (static_cast<const parser::AlterSettingsStmt&>(statement).of_role) return "ALTER ROLE";
  } else if (statement.kind == kGrantRole) {
    if (!static_cast<const parser::GrantRoleStmt&>(statement).grant) return "REVOKE ROLE";
  } else if (statement.kind == kGrant) {
    if (!static_cast<const parser::GrantStmt&>(statement).change.grant) return "REVOKE";
  } else if (statement.kind == kAlterOwner) {
    const auto target = static_cast<const parser::AlterOwnerStmt&>(statement).object.kind;
    if (target == parser::TargetKind::kDatabase) return "ALTER DATABASE";
    if (target == parser::TargetKind::kSchema) return "ALTER SCHEMA";
    if (target == parser::TargetKind::kDomain) return "ALTER DOMAIN";
    if (target == parser::TargetKind::kFunction) return "ALTER FUNCTION";
    if (target == parser::TargetKind::kProcedure) return "ALTER PROCEDURE";
    if (target == parser::TargetKind::kRoutine) return "ALTER ROUTINE";
    if (target == parser::TargetKind::kAggregate) return "ALTER AGGREGATE";
    if (target == parser::TargetKind::kPublication) return "ALTER PUBLICATION";
    if (target == parser::TargetKind::kCollation) return "ALTER COLLATION";
  }
  return found->tag;
}

// A failure may leave part of the statement in the transaction. That never commits: the block has
// failed, and only ROLLBACK or ROLLBACK TO, which undo it, lead out of that state.
sql::SqlStatus ExecuteAccessStatement(StatementContext& context,
                                      const parser::Statement& statement) {
  SQL_ASSIGN_OR_RETURN(catalog::SnapshotPtr snapshot, context.BeginCatalogChange());
  txn::Txn* txn = context.txn();
  SetLockTimeouts(context.settings(), txn);
  const txn::Savepoint savepoint = txn->SetSavepoint();
  for (;;) {
    CatalogChange change(context, std::move(snapshot));
    sql::SqlStatus status = FindAccessStatement(statement.kind)->execute(change, statement);
    if (status.ok() || !catalog::CatalogChangedDuringLock(*txn)) return status;
    txn->RestartStatementAt(savepoint);
    SQL_ASSIGN_OR_RETURN(snapshot, context.ExactCatalog());
  }
}

}  // namespace borealis::session
