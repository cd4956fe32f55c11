#include "writer-node/catalog/privileges.h"

#include <algorithm>
#include <set>
#include <string>

#include "common/sql/aggregates.h"
#include "writer-node/catalog/system_objects.h"

namespace borealis::catalog {
namespace {

// Adds the item's privileges to the entry with its grantee and grantor.
void MergeAclItem(std::vector<AclItem>* acl, const AclItem& item) {
  for (AclItem& known : *acl) {
    if (known.grantee != item.grantee || known.grantor != item.grantor) continue;
    known.privileges |= item.privileges;
    known.grant_options |= item.grant_options;
    return;
  }
  acl->push_back(item);
}

}  // namespace

uint32_t AllPrivileges(AclKind kind) {
  constexpr uint32_t kOfColumns =
      kInsertPrivilege | kSelectPrivilege | kUpdatePrivilege | kReferencesPrivilege;
  switch (kind) {
    case AclKind::kRelation:
      return kOfColumns | kDeletePrivilege | kTruncatePrivilege | kTriggerPrivilege;
    case AclKind::kColumn:
      return kOfColumns;
    case AclKind::kSequence:
      return kSelectPrivilege | kUpdatePrivilege | kUsagePrivilege;
    case AclKind::kSchema:
      return kUsagePrivilege | kCreatePrivilege;
    case AclKind::kDatabase:
      return kCreatePrivilege | kTemporaryPrivilege | kConnectPrivilege;
    case AclKind::kType:
      return kUsagePrivilege;
    case AclKind::kFunction:
      break;
  }
  return kExecutePrivilege;
}

std::vector<AclItem> BuiltinAcl(AclKind kind, Oid owner) {
  std::vector<AclItem> acl;
  if (kind == AclKind::kColumn) return acl;
  if (kind == AclKind::kDatabase) {
    acl.push_back({0, owner, kTemporaryPrivilege | kConnectPrivilege, 0});
  } else if (kind == AclKind::kType || kind == AclKind::kFunction) {
    acl.push_back({0, owner, AllPrivileges(kind), 0});
  }
  acl.push_back({owner, owner, AllPrivileges(kind), 0});
  return acl;
}

Acl InitialAcl(const CatalogSnapshot& catalog, AclKind kind, Oid schema, Oid owner) {
  const std::vector<AclItem> builtin = BuiltinAcl(kind, owner);
  std::vector<AclItem> acl = builtin;
  std::vector<AclItem> of_schema;
  for (const DefaultAcl& entry : catalog.database().default_acls) {
    if (entry.role != owner || entry.kind != static_cast<char>(kind)) continue;
    if (entry.schema == 0) {
      acl = entry.acl;
    } else if (entry.schema == schema) {
      of_schema = entry.acl;
    }
  }
  for (const AclItem& item : of_schema) MergeAclItem(&acl, item);
  std::ranges::stable_sort(acl, {}, &AclItem::grantee);
  return acl == builtin ? Acl() : Acl(std::move(acl));
}

void ChangeAclOwner(Acl* acl, Oid old_owner, Oid new_owner) {
  if (!*acl) return;
  std::vector<AclItem> changed;
  for (AclItem item : **acl) {
    if (item.grantee == old_owner) item.grantee = new_owner;
    if (item.grantor == old_owner) item.grantor = new_owner;
    MergeAclItem(&changed, item);
  }
  *acl = std::move(changed);
}

sql::SqlStatus PermissionDenied(std::string_view kind, std::string_view name) {
  return {"42501", "permission denied for " + std::string(kind) + " " + std::string(name)};
}

sql::SqlStatus ExecuteDenied(const RoutineDescriptor& routine) {
  return PermissionDenied(routine.kind == RoutineKind::kProcedure   ? "procedure"
                          : routine.kind == RoutineKind::kAggregate ? "aggregate"
                                                                    : "function",
                          routine.name);
}

std::string_view RelationKindName(RelationKind kind) {
  switch (kind) {
    case RelationKind::kView:
      return "view";
    case RelationKind::kMaterializedView:
      return "materialized view";
    case RelationKind::kComposite:
      return "type";
    case RelationKind::kTable:
      break;
  }
  return "table";
}

std::vector<Oid> RolesOf(const CatalogSnapshot& catalog, Oid role, bool inherited) {
  std::vector<Oid> roles{role};
  std::set<Oid> seen{role};
  const auto add = [&](Oid other) {
    if (seen.insert(other).second) roles.push_back(other);
  };
  for (size_t i = 0; i < roles.size(); ++i) {
    const RolePtr member = catalog.FindRoleByOid(roles[i]);
    if (member == nullptr || (inherited && !member->inherit)) continue;
    const ptrdiff_t known = std::ssize(roles);
    for (const RoleMembership& membership : member->member_of) add(membership.role);
    std::sort(roles.begin() + known, roles.end());  // the order decides who is a grant's grantor
    if (member->oid == catalog.database().owner) add(kDatabaseOwnerRoleOid);
  }
  return roles;
}

RoleAccess::RoleAccess(const CatalogSnapshot& catalog, Oid role) : catalog_(catalog), role_(role) {
  const RolePtr found = catalog.FindRoleByOid(role);
  superuser_ = found != nullptr && found->superuser;
  if (!superuser_) inherited_ = RolesOf(catalog, role, /*inherited=*/true);
}

RoleAccess::RoleAccess(const CatalogSnapshot& catalog, const Rights& rights)
    : RoleAccess(catalog, rights.confined ? 0 : rights.role) {
  role_ = rights.role;
  confined_ = rights.confined;
}

bool RoleAccess::HasPrivilegesOf(Oid role) const {
  return superuser_ || std::ranges::find(inherited_, role) != inherited_.end();
}

bool RoleAccess::IsMemberOf(Oid role) const {
  if (superuser_ || role == role_) return true;
  if (confined_) return false;
  const std::vector<Oid> roles = RolesOf(catalog_, role_, /*inherited=*/false);
  return std::ranges::find(roles, role) != roles.end();
}

bool RoleAccess::IsAdminOf(Oid role) const {
  if (superuser_ || confined_) return superuser_;
  for (const Oid oid : RolesOf(catalog_, role_, /*inherited=*/false)) {
    const RolePtr member = catalog_.FindRoleByOid(oid);
    if (member == nullptr) continue;
    for (const RoleMembership& membership : member->member_of) {
      if (membership.role == role && membership.admin) return true;
    }
  }
  return false;
}

uint32_t RoleAccess::Granted(AclKind kind, const Acl& acl, Oid owner) const {
  const auto collect = [this](const std::vector<AclItem>& items) {
    uint32_t privileges = 0;
    for (const AclItem& item : items) {
      if (item.grantee == 0 || HasPrivilegesOf(item.grantee)) privileges |= item.privileges;
    }
    return privileges;
  };
  return acl ? collect(*acl) : collect(BuiltinAcl(kind, owner));
}

uint32_t RoleAccess::GrantOptions(AclKind kind, const Acl& acl, Oid owner) const {
  if (HasPrivilegesOf(owner)) return AllPrivileges(kind);
  if (!acl) return 0;
  uint32_t options = 0;
  for (const AclItem& item : *acl) {
    if (HasPrivilegesOf(item.grantee)) options |= item.grant_options;
  }
  return options;
}

uint32_t RoleAccess::On(const TableDescriptor& table) const {
  if (superuser_) return AllPrivileges(AclKind::kRelation);
  uint32_t privileges = HasPrivilegesOf(kReadAllDataRoleOid) ? kSelectPrivilege : 0;
  if (table.is_virtual) return privileges | On(SystemRelation(table));
  // A trigger would see the rows that policies hide.
  if (unrestricted()) {
    if (!table.row_security) return AllPrivileges(AclKind::kRelation);
    privileges = AllPrivileges(AclKind::kRelation) & ~kTriggerPrivilege;
  }
  if (HasPrivilegesOf(kWriteAllDataRoleOid)) {
    privileges |= kInsertPrivilege | kUpdatePrivilege | kDeletePrivilege;
  }
  return privileges | Granted(AclKind::kRelation, table.acl, table.owner);
}

uint32_t RoleAccess::On(const TableDescriptor& table, const ColumnDescriptor& column) const {
  if (table.is_virtual) return On(table) | On(SystemRelation(table, column.name));
  return On(table) | Granted(AclKind::kColumn, column.acl, table.owner);
}

uint32_t RoleAccess::On(const SequenceDescriptor& sequence) const {
  if (unrestricted()) return AllPrivileges(AclKind::kSequence);
  return Granted(AclKind::kSequence, sequence.acl, sequence.owner) |
         (HasPrivilegesOf(kReadAllDataRoleOid) ? kSelectPrivilege : 0) |
         (HasPrivilegesOf(kWriteAllDataRoleOid) ? kUpdatePrivilege : 0);
}

uint32_t RoleAccess::On(const SchemaDescriptor& schema) const {
  if (unrestricted()) return AllPrivileges(AclKind::kSchema);
  if (schema.temporary_of) {
    const bool may_create = (On(catalog_.database()) & kTemporaryPrivilege) != 0;
    return kUsagePrivilege | (may_create ? kCreatePrivilege : 0);
  }
  const bool usable = (IsSystemSchema(schema.oid) &&
                       !ChangedSystemAcl(catalog_.database(), SystemSchema(schema))) ||
                      HasPrivilegesOf(kReadAllDataRoleOid) || HasPrivilegesOf(kWriteAllDataRoleOid);
  return Granted(AclKind::kSchema, schema.acl, schema.owner) | (usable ? kUsagePrivilege : 0);
}

uint32_t RoleAccess::On(const TypeDescriptor& type) const {
  return unrestricted() ? kUsagePrivilege : Granted(AclKind::kType, type.acl, type.owner);
}

uint32_t RoleAccess::On(const RoutineDescriptor& routine) const {
  return superuser_ ? kExecutePrivilege : Granted(AclKind::kFunction, routine.acl, routine.owner);
}

uint32_t RoleAccess::On(const SystemObject& object) const {
  if (superuser_) return AllPrivileges(AclKindOf(object));
  return Granted(AclKindOf(object), SystemAclOf(catalog_.database(), object), kBootstrapRoleOid);
}

// Policies count in a database that enforces no privileges too: release 0.1 had none to keep.
bool RoleAccess::IsSubjectToPolicies(const TableDescriptor& table) const {
  if (!table.row_security || superuser_) return false;
  const RolePtr self = catalog_.FindRoleByOid(role_);
  if (self != nullptr && self->bypass_rls) return false;
  return table.force_row_security || !HasPrivilegesOf(table.owner);
}

uint32_t RoleAccess::On(const DatabaseDescriptor& database) const {
  if (superuser_) return AllPrivileges(AclKind::kDatabase);
  // Release 0.1 could not revoke CONNECT, so honouring that breaks nothing.
  const uint32_t implied = database.enforce_privileges ? 0 : kCreatePrivilege | kTemporaryPrivilege;
  return implied | Granted(AclKind::kDatabase, database.acl, database.owner);
}

sql::SqlStatus RoleAccess::RequireOwner(Oid owner, std::string_view kind,
                                        std::string_view name) const {
  if (HasPrivilegesOf(owner)) return {};
  return {"42501", "must be owner of " + std::string(kind) + " " + std::string(name)};
}

sql::SqlStatus RoleAccess::RequireMayAlter(Oid owner, std::string_view kind,
                                           std::string_view name) const {
  return MayAlter(owner) ? sql::SqlStatus() : RequireOwner(owner, kind, name);
}

sql::SqlStatus RoleAccess::RequireMemberOf(Oid role) const {
  if (IsMemberOf(role)) return {};
  const RolePtr found = catalog_.FindRoleByOid(role);
  return {"42501", "must be member of role \"" + (found ? found->name : std::string()) + "\""};
}

sql::SqlStatus RoleAccess::RequireOnSchema(Oid schema, uint32_t privileges) const {
  const SchemaDescriptor* found = catalog_.FindSchemaByOid(schema);
  if (found == nullptr || (On(*found) & privileges) == privileges) return {};
  return PermissionDenied("schema", found->name);
}

sql::SqlStatus RoleAccess::RequireOwnIfTemporary(std::string_view schema,
                                                 std::string_view own) const {
  const SchemaDescriptor* found = catalog_.FindSchema(schema);
  if (superuser_ || found == nullptr || !found->temporary_of || schema == own) return {};
  return PermissionDenied("schema", schema);
}

sql::SqlStatus RoleAccess::RequireOnTable(const TableDescriptor& table, uint32_t privileges) const {
  if ((On(table) & privileges) == privileges) return {};
  return PermissionDenied(RelationKindName(table.kind), table.name);
}

sql::SqlStatus RoleAccess::RequireUseOf(const SystemObject& object) const {
  if (On(object) != 0) {
    // PostgreSQL implements these two by calling the third.
    const bool sleeps = object.name == "pg_sleep_for" || object.name == "pg_sleep_until";
    return sleeps ? RequireUseOf(SystemFunction("pg_sleep", {sql::oid::kFloat8}))
                  : sql::SqlStatus();
  }
  if (object.kind == SystemObject::Kind::kLanguage)
    return PermissionDenied("language", object.name);
  return PermissionDenied(sql::IsAggregate(object.name) ? "aggregate" : "function", object.name);
}

sql::SqlStatus RoleAccess::RequireOnDatabase(uint32_t privileges) const {
  if ((On(catalog_.database()) & privileges) == privileges) return {};
  return PermissionDenied("database", catalog_.database().name);
}

}  // namespace borealis::catalog
