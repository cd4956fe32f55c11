// Decides what a role may do, by PostgreSQL's rules. Pure functions of a catalog snapshot.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/sql/error.h"
#include "writer-node/catalog/rights.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// The bits of AclItem::privileges, in the order of kPrivilegeLetters.
inline constexpr uint32_t kInsertPrivilege = 1, kSelectPrivilege = 2, kUpdatePrivilege = 4,
                          kDeletePrivilege = 8, kTruncatePrivilege = 16, kReferencesPrivilege = 32,
                          kTriggerPrivilege = 64, kExecutePrivilege = 128, kUsagePrivilege = 256,
                          kCreatePrivilege = 512, kTemporaryPrivilege = 1024,
                          kConnectPrivilege = 2048;
inline constexpr std::string_view kPrivilegeLetters = "arwdDxtXUCTc";

// Predefined roles, with PostgreSQL's OIDs. They are stored like any other role.
inline constexpr Oid kMonitorRoleOid = 3373, kReadAllSettingsRoleOid = 3374,
                     kReadAllStatsRoleOid = 3375, kSignalBackendRoleOid = 4200,
                     kCheckpointRoleOid = 4544, kDatabaseOwnerRoleOid = 6171,
                     kReadAllDataRoleOid = 6181, kWriteAllDataRoleOid = 6182;

// The letters are those of acldefault() and pg_default_acl, where they have one.
enum class AclKind : char {
  kRelation = 'r',
  kColumn = 'c',
  kSequence = 'S',
  kSchema = 'n',
  kDatabase = 'd',
  kType = 'T',
  kFunction = 'f',
};

uint32_t AllPrivileges(AclKind kind);
// Returns what an absent ACL stands for.
std::vector<AclItem> BuiltinAcl(AclKind kind, Oid owner);
// Returns the ACL of a new object, by ALTER DEFAULT PRIVILEGES. `schema` is 0 for a new schema.
Acl InitialAcl(const CatalogSnapshot& catalog, AclKind kind, Oid schema, Oid owner);
// Replaces the old owner by the new one, as grantee and as grantor.
void ChangeAclOwner(Acl* acl, Oid old_owner, Oid new_owner);

// Returns 42501 "permission denied for <kind> <name>"; `kind` is "table", "schema" and so on.
sql::SqlStatus PermissionDenied(std::string_view kind, std::string_view name);
sql::SqlStatus ExecuteDenied(const RoutineDescriptor& routine);
// Returns "table", "view", "materialized view" or "type".
std::string_view RelationKindName(RelationKind kind);

// The rights of one role in the snapshot's database. Borrows the snapshot. A role that does not
// exist has those of PUBLIC.
class RoleAccess {
 public:
  RoleAccess(const CatalogSnapshot& catalog, Oid role);
  // Confined code has the privileges of PUBLIC, and is a member of no other role.
  RoleAccess(const CatalogSnapshot& catalog, const Rights& rights);

  Oid role() const { return role_; }
  bool superuser() const { return superuser_; }
  // Returns whether the role may use all tables, sequences, types and schemas: a superuser may,
  // and any role in an open database, which is one that does not enforce privileges.
  bool unrestricted() const { return superuser_ || !catalog_.database().enforce_privileges; }

  // ---- roles; all are true for a superuser
  bool HasPrivilegesOf(Oid role) const;  // directly, or by inheritance
  bool IsMemberOf(Oid role) const;       // also without inheritance: may SET ROLE
  bool IsAdminOf(Oid role) const;

  // ---- objects in the database. The masks have all privileges that the role holds.
  // Returns whether it may alter a table, sequence or type. Whatever lends its owner's rights, as a
  // view or a routine does, takes HasPrivilegesOf() in an open database too.
  bool MayAlter(Oid owner) const { return unrestricted() || HasPrivilegesOf(owner); }
  uint32_t On(const TableDescriptor& table) const;
  // Includes the privileges on the whole table.
  uint32_t On(const TableDescriptor& table, const ColumnDescriptor& column) const;
  uint32_t On(const SequenceDescriptor& sequence) const;
  uint32_t On(const SchemaDescriptor& schema) const;
  uint32_t On(const TypeDescriptor& type) const;
  uint32_t On(const RoutineDescriptor& routine) const;
  // Holds in an open database too.
  uint32_t On(const SystemObject& object) const;
  // Returns whether the table's policies restrict the rows that the role sees and changes.
  bool IsSubjectToPolicies(const TableDescriptor& table) const;
  // Works for any database, by that database's own enforce_privileges.
  uint32_t On(const DatabaseDescriptor& database) const;
  // Returns the privileges that the role may grant to others.
  uint32_t GrantOptions(AclKind kind, const Acl& acl, Oid owner) const;
  // Returns only what the ACL itself gives the role, whatever unrestricted() says.
  uint32_t Granted(AclKind kind, const Acl& acl, Oid owner) const;

  // ---- checks that fail with 42501 and PostgreSQL's message
  sql::SqlStatus RequireOwner(Oid owner, std::string_view kind, std::string_view name) const;
  sql::SqlStatus RequireMayAlter(Oid owner, std::string_view kind, std::string_view name) const;
  sql::SqlStatus RequireMemberOf(Oid role) const;
  // `privileges` is kUsagePrivilege or kCreatePrivilege.
  sql::SqlStatus RequireOnSchema(Oid schema, uint32_t privileges) const;
  // Only a superuser may use the temporary schema of another session. `own` is that of this one.
  sql::SqlStatus RequireOwnIfTemporary(std::string_view schema, std::string_view own) const;
  sql::SqlStatus RequireOnTable(const TableDescriptor& table, uint32_t privileges) const;
  // Requires EXECUTE on a built-in function, or USAGE on a language.
  sql::SqlStatus RequireUseOf(const SystemObject& object) const;
  sql::SqlStatus RequireOnDatabase(uint32_t privileges) const;

 private:
  const CatalogSnapshot& catalog_;
  Oid role_;
  bool superuser_ = false;
  bool confined_ = false;
  std::vector<Oid> inherited_;  // the role itself first
};

// Returns the role itself, followed by the roles that it is a member of, directly or not. With
// `inherited`, memberships of a NOINHERIT role are not followed.
std::vector<Oid> RolesOf(const CatalogSnapshot& catalog, Oid role, bool inherited);

}  // namespace borealis::catalog
