// Declares the syntax tree of the statements on databases, roles, privileges, owners and comments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/parser/ast_utility.h"

namespace borealis::parser {

struct RoleRef {
  enum class Kind : uint8_t { kName, kCurrentUser, kSessionUser, kPublic };
  Kind kind = Kind::kName;
  std::string name;
};

// CREATE ROLE (USER, GROUP) and ALTER ROLE (USER, GROUP).
struct RoleStmt final : Statement {
  using Statement::Statement;
  RoleRef role;
  bool user = false;                    // CREATE USER: may log in by default
  std::string new_name;                 // RENAME TO
  std::optional<std::string> password;  // plain text or a SCRAM verifier
  bool password_null = false;
  std::optional<bool> login, superuser, create_db, create_role, inherit, replication, bypass_rls;
  std::optional<int> connection_limit;
  std::optional<std::string> valid_until;
  std::vector<RoleRef> in_roles, members, admins;
  bool drop_members = false;  // ALTER GROUP ... DROP USER
};

// DROP ROLE, DROP OWNED and REASSIGN OWNED.
struct RoleListStmt final : Statement {
  using Statement::Statement;
  std::vector<RoleRef> roles;
  bool if_exists = false;
  bool cascade = false;
  RoleRef new_owner;
};

struct GrantRoleStmt final : Statement {
  GrantRoleStmt() : Statement(StatementKind::kGrantRole) {}
  bool grant = true;
  std::vector<std::string> roles;
  std::vector<RoleRef> members;
  bool admin_option = false;
  std::optional<RoleRef> grantor;
};

enum class TargetKind : uint8_t {
  kTable,
  kView,
  kMaterializedView,
  kSequence,
  kIndex,
  kColumn,
  kConstraint,
  kDomainConstraint,
  kSchema,
  kDatabase,
  kRole,
  kType,
  kDomain,
  kCollation,
  kExtension,
  kFunction,
  kProcedure,
  kRoutine,
  kAggregate,
  kTrigger,
  kPolicy,
  kPublication,
  kLanguage,  // only in GRANT and REVOKE
};

// The argument types that select one of the routines of a name. Without them it must be the only
// one.
struct Signature {
  bool given = false;
  std::vector<TypeName> inputs = {};
  // No argument has a mode, so for a procedure the list may also be that of all its parameters.
  bool may_include_outputs = false;
};

struct ObjectRef {
  TargetKind kind = TargetKind::kTable;
  QualifiedName name;
  std::string member;  // the column, constraint, trigger or policy of the object that `name` names
  Signature signature = {};
};

struct PrivilegeRef {
  std::string name;  // lower case; empty for ALL
  std::vector<std::string> columns;
};

struct PrivilegeChange {
  bool grant = true;
  TargetKind target = TargetKind::kTable;
  std::vector<PrivilegeRef> privileges;  // never empty
  std::vector<RoleRef> grantees;
  bool grant_option = false;
  bool cascade = false;
};

struct GrantStmt final : Statement {
  GrantStmt() : Statement(StatementKind::kGrant) {}
  PrivilegeChange change;
  bool all_in_schema = false;  // `objects` are schemas
  std::vector<QualifiedName> objects;
  std::vector<Signature> signatures;  // parallel to `objects`
  std::optional<RoleRef> grantor;
};

struct AlterDefaultPrivilegesStmt final : Statement {
  AlterDefaultPrivilegesStmt() : Statement(StatementKind::kAlterDefaultPrivileges) {}
  std::vector<RoleRef> roles;
  std::vector<std::string> schemas;
  PrivilegeChange change;
};

// OWNER TO of anything but a relation, for which it is a command of ALTER TABLE.
struct AlterOwnerStmt final : Statement {
  AlterOwnerStmt() : Statement(StatementKind::kAlterOwner) {}
  ObjectRef object;
  RoleRef owner;
};

struct CommentStmt final : Statement {
  CommentStmt() : Statement(StatementKind::kComment) {}
  ObjectRef object;
  std::string text;  // empty removes the comment
};

// ALTER ROLE ... SET and ALTER DATABASE ... SET.
struct AlterSettingsStmt final : Statement {
  AlterSettingsStmt() : Statement(StatementKind::kAlterSettings) {}
  bool of_role = false;         // spelled ALTER ROLE
  std::optional<RoleRef> role;  // none: all roles
  std::string database;         // empty: all databases
  SetStmt set;
};

// CREATE, ALTER and DROP DATABASE.
struct DatabaseStmt final : Statement {
  using Statement::Statement;
  std::string name;
  std::vector<Option> options;  // without a value: DEFAULT, or FORCE
  std::string new_name;         // RENAME TO
  bool if_exists = false;
};

}  // namespace borealis::parser
