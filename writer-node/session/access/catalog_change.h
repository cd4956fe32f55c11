// Declares what the statements of this folder share. Private to it.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "writer-node/catalog/ddl.h"
#include "writer-node/parser/ast_access.h"
#include "writer-node/session/access/catalog_object.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {

// One statement's access to the catalog: it finds objects by name, and stores them. The snapshots
// that it has returned stay valid for its life only if the caller holds the pointer.
class CatalogChange {
 public:
  CatalogChange(StatementContext& context, catalog::SnapshotPtr snapshot)
      : context_(context),
        ddl_(context.services().catalog, context.txn()),
        initial_(snapshot),
        snapshot_(std::move(snapshot)),
        access_(*initial_, context.rights()) {}

  StatementContext& context() { return context_; }
  // Returns the catalog with all that the statement has stored so far.
  catalog::SnapshotPtr snapshot() const { return snapshot_; }
  // Returns the current role's rights when the statement began.
  const catalog::RoleAccess& access() const { return access_; }
  // Returns whether the current role is a superuser or has the attribute.
  bool HasAttribute(bool catalog::RoleDescriptor::*attribute) const;

  // ---- look-ups; they fail with PostgreSQL's error for a name that stands for nothing
  sql::SqlResult<catalog::RolePtr> FindRole(const parser::RoleRef& role) const;
  sql::SqlResult<std::vector<catalog::Oid>> FindRoles(const std::vector<parser::RoleRef>& roles,
                                                      bool allow_public) const;
  sql::SqlResult<catalog::DatabasePtr> FindDatabase(const std::string& name) const;
  sql::SqlResult<catalog::SchemaDescriptor> FindSchema(const std::string& name) const;
  // Finds a table, view, sequence or composite type. For an index it returns the index's table,
  // whose name then differs from the one asked for.
  sql::SqlResult<CatalogObject> FindRelation(const parser::QualifiedName& name) const;
  // Finds an object of that kind; for an index, a column or a constraint, the object that has it.
  sql::SqlResult<CatalogObject> FindObject(parser::TargetKind kind,
                                           const parser::QualifiedName& name,
                                           const parser::Signature& signature = {}) const;
  // Fails with 42501 unless the current role owns the object.
  sql::SqlStatus RequireOwner(CatalogObject& object) const;
  // Returns whether the database is open and lets every role alter the object: a table without
  // row-level security, a sequence, a type or a schema.
  bool IsShared(CatalogObject& object) const;

  // ---- changes
  catalog::Ddl& ddl() { return ddl_; }
  // Converts the result of a call of ddl(), and renews snapshot().
  sql::SqlStatus Stored(const Status& status);
  sql::SqlStatus Put(CatalogObject& object);
  // Waits for other changes of the object, as Put() does. It is for a statement that finds nothing
  // to change, which may be different after them.
  sql::SqlStatus Lock(const CatalogObject& object);
  // Makes an optimistic transaction fail if another one changes the role meanwhile. One that waits
  // for locks goes by the rights that the role has at each statement, as in PostgreSQL.
  sql::SqlStatus RelyOnRole(catalog::Oid role);

 private:
  // Returns the schemas in which the name is looked for, in order.
  sql::SqlResult<std::vector<std::string>> SchemasFor(const parser::QualifiedName& name) const;
  sql::SqlResult<CatalogObject> FindType(const parser::QualifiedName& name) const;
  sql::SqlResult<CatalogObject> FindCollation(const parser::QualifiedName& name) const;

  StatementContext& context_;
  catalog::Ddl ddl_;
  const catalog::SnapshotPtr initial_;  // borrowed by access_
  catalog::SnapshotPtr snapshot_;
  const catalog::RoleAccess access_;
};

// Returns the name in double quotes, for a message.
inline std::string InQuotes(std::string_view name) {
  return "\"" + std::string(name) + "\"";
}

// databases.cc
sql::SqlStatus CreateDatabase(CatalogChange& change, const parser::DatabaseStmt& stmt);
sql::SqlStatus AlterDatabase(CatalogChange& change, const parser::DatabaseStmt& stmt);
sql::SqlStatus DropDatabase(CatalogChange& change, const parser::DatabaseStmt& stmt);
// stored_settings.cc
sql::SqlStatus AlterSettings(CatalogChange& change, const parser::AlterSettingsStmt& stmt);
// roles.cc
sql::SqlStatus CreateRole(CatalogChange& change, const parser::RoleStmt& stmt);
sql::SqlStatus AlterRole(CatalogChange& change, const parser::RoleStmt& stmt);
sql::SqlStatus DropRoles(CatalogChange& change, const parser::RoleListStmt& stmt);
sql::SqlStatus GrantRoles(CatalogChange& change, const parser::GrantRoleStmt& stmt);
// grants.cc
sql::SqlStatus GrantPrivileges(CatalogChange& change, const parser::GrantStmt& stmt);
sql::SqlStatus AlterDefaultPrivileges(CatalogChange& change,
                                      const parser::AlterDefaultPrivilegesStmt& stmt);
// ownership.cc
sql::SqlStatus AlterOwner(CatalogChange& change, const parser::AlterOwnerStmt& stmt);
sql::SqlStatus ReassignOwned(CatalogChange& change, const parser::RoleListStmt& stmt);
sql::SqlStatus DropOwned(CatalogChange& change, const parser::RoleListStmt& stmt);
// Fails with 2BP01 if the role owns anything or is named in an ACL, in any database.
sql::SqlStatus RequireNoDependents(CatalogChange& change, const catalog::RoleDescriptor& role);
// comments.cc
sql::SqlStatus SetComment(CatalogChange& change, const parser::CommentStmt& stmt);

}  // namespace borealis::session
