// Implements OWNER TO, REASSIGN OWNED and DROP OWNED, and finds what depends on a role.
#include <algorithm>

#include "writer-node/catalog/system_objects.h"
#include "writer-node/session/access/acl_editor.h"
#include "writer-node/session/access/catalog_change.h"
#include "writer-node/session/ddl.h"

namespace borealis::session {
namespace {

using catalog::Oid;
using sql::SqlResult;
using sql::SqlStatus;

constexpr size_t kDependentsShownMax = 100;

bool NamesRole(const std::vector<catalog::AclItem>& acl, Oid role) {
  return std::ranges::any_of(
      acl, [role](const auto& item) { return item.grantee == role || item.grantor == role; });
}

// Visits the objects of the current database, and then all databases.
SqlStatus ForEachObjectAndDatabase(CatalogChange& change,
                                   const std::function<SqlStatus(CatalogObject&)>& visit) {
  const catalog::SnapshotPtr snapshot = change.snapshot();
  SQL_RETURN_IF_ERROR(ForEachCatalogObject(*snapshot, visit));
  for (const auto& [oid, database] : snapshot->databases()) {
    CatalogObject object{*database};
    SQL_RETURN_IF_ERROR(visit(object));
  }
  return {};
}

// Unlike for a schema, it is the new owner who needs CREATE on the database.
SqlStatus CheckMayGiveAwayPublication(CatalogChange& change,
                                      const catalog::PublicationDescriptor& publication,
                                      Oid owner) {
  const catalog::RoleAccess& access = change.access();
  if (access.superuser()) return {};
  const catalog::SnapshotPtr snapshot = change.snapshot();
  const catalog::RoleAccess new_owner(*snapshot, owner);
  SQL_RETURN_IF_ERROR(access.RequireMemberOf(owner));
  SQL_RETURN_IF_ERROR(new_owner.RequireOnDatabase(catalog::kCreatePrivilege));
  if (new_owner.superuser() || (!publication.all_tables && publication.schemas.empty())) return {};
  return SqlStatus("42501",
                   "permission denied to change owner of publication " + InQuotes(publication.name))
      .WithHint(std::string("The owner of a ") +
                (publication.all_tables ? "FOR ALL TABLES" : "FOR TABLES IN SCHEMA") +
                " publication must be a superuser.");
}

// Nobody may give away an object that the new owner could not have created.
SqlStatus CheckMayGiveAway(CatalogChange& change, CatalogObject& object, Oid owner) {
  SQL_RETURN_IF_ERROR(change.RequireOwner(object));
  const catalog::RoleAccess& access = change.access();
  if (object.As<catalog::DatabaseDescriptor>() != nullptr) {
    SQL_RETURN_IF_ERROR(access.RequireMemberOf(owner));
    if (change.HasAttribute(&catalog::RoleDescriptor::create_db)) return {};
    return {"42501", "permission denied to change owner of database"};
  }
  if (const auto* publication = object.As<catalog::PublicationDescriptor>()) {
    return CheckMayGiveAwayPublication(change, *publication, owner);
  }
  if (access.superuser()) return {};
  SQL_RETURN_IF_ERROR(access.RequireMemberOf(owner));
  if (object.schema() == 0) return access.RequireOnDatabase(catalog::kCreatePrivilege);
  const catalog::SnapshotPtr snapshot = change.snapshot();
  return catalog::RoleAccess(*snapshot, owner)
      .RequireOnSchema(object.schema(), catalog::kCreatePrivilege);
}

SqlStatus ChangeOwner(CatalogChange& change, CatalogObject& object, Oid owner) {
  if (object.owner() == owner) return {};
  SQL_RETURN_IF_ERROR(CheckMayGiveAway(change, object, owner));
  // The owner decides which policies apply to a table's users, and what a view may read.
  if (const auto* table = object.As<catalog::TableDescriptor>()) {
    SQL_RETURN_IF_ERROR(change.Stored(
        change.ddl().locks().LockRelation(table->id, wire::LockKind::kAccessExclusive,
                                          table->has_storage() ? table->primary.id : IndexId())));
  }
  for (catalog::Acl* acl : object.acls()) catalog::ChangeAclOwner(acl, object.owner(), owner);
  object.owner() = owner;
  return change.Put(object);
}

// `verb` is "drop" or "reassign".
SqlResult<std::vector<Oid>> FindFormerOwners(CatalogChange& change,
                                             const parser::RoleListStmt& stmt,
                                             const std::string& verb) {
  SQL_ASSIGN_OR_RETURN(std::vector<Oid> roles,
                       change.FindRoles(stmt.roles, /*allow_public=*/false));
  for (const Oid role : roles) {
    if (!change.access().HasPrivilegesOf(role)) {
      return SqlStatus("42501", "permission denied to " + verb + " objects");
    }
    if (role >= catalog::kFirstUserOid) continue;
    return SqlStatus("2BP01", "cannot " + verb + (verb == "drop" ? "" : " ownership of") +
                                  " objects owned by role " +
                                  change.snapshot()->FindRoleByOid(role)->name +
                                  " because they are required by the database system");
  }
  return roles;
}

SqlStatus RevokeEverything(CatalogChange& change, CatalogObject& object, Oid role) {
  const catalog::SnapshotPtr snapshot = change.snapshot();
  const CatalogObject before = object;
  const std::vector<catalog::Acl*> acls = object.acls();
  for (size_t i = 0; i < acls.size(); ++i) {
    catalog::Acl& acl = *acls[i];
    if (!acl || object.owner() == role) continue;
    AclEditor(*snapshot, object.owner(), &*acl).RemoveRole(role);
    if (i > 0 && acl->empty()) acl.reset();  // of a column
  }
  if (auto* table = object.As<catalog::TableDescriptor>()) {
    for (catalog::PolicyDescriptor& policy : table->policies) std::erase(policy.roles, role);
    std::erase_if(table->policies,
                  [](const catalog::PolicyDescriptor& policy) { return policy.roles.empty(); });
  }
  auto* database = object.As<catalog::DatabaseDescriptor>();
  if (database != nullptr && database->oid == snapshot->database().oid) {
    for (catalog::DefaultAcl& entry : database->default_acls) {
      AclEditor(*snapshot, entry.role, &entry.acl).RemoveRole(role);
    }
    for (catalog::SystemAcl entry : snapshot->database().system_acls) {
      entry.acl = catalog::SystemAclOf(*database, entry.object);
      if (!NamesRole(entry.acl, role)) continue;
      AclEditor(*snapshot, catalog::kBootstrapRoleOid, &entry.acl).RemoveRole(role);
      catalog::SetSystemAcl(entry.object, std::move(entry.acl), database);
    }
    std::erase_if(database->default_acls, [role](const catalog::DefaultAcl& entry) {
      const auto kind = static_cast<catalog::AclKind>(entry.kind);
      return entry.role == role ||
             (entry.schema == 0 ? entry.acl == catalog::BuiltinAcl(kind, entry.role)
                                : entry.acl.empty());
    });
  }
  return object.descriptor == before.descriptor ? SqlStatus() : change.Put(object);
}

void DescribeDependent(CatalogObject& object, Oid role, std::vector<std::string>* lines) {
  const std::string what = std::string(object.kind_name()) + " " + object.name();
  if (object.owner() == role) {
    lines->push_back("owner of " + what);
  } else if (std::ranges::any_of(object.acls(), [role](const catalog::Acl* acl) {
               return *acl && NamesRole(**acl, role);
             })) {
    lines->push_back("privileges for " + what);
  }
  const auto* table = object.As<catalog::TableDescriptor>();
  for (size_t i = 0; table != nullptr && i < table->policies.size(); ++i) {
    const catalog::PolicyDescriptor& policy = table->policies[i];
    if (std::ranges::count(policy.roles, role) > 0)
      lines->push_back("target of policy " + policy.name + " on " + what);
  }
}

SqlResult<std::vector<std::string>> DependentsIn(const catalog::CatalogSnapshot& snapshot,
                                                 Oid role) {
  std::vector<std::string> lines;
  SQL_RETURN_IF_ERROR(ForEachCatalogObject(snapshot, [&](CatalogObject& object) {
    DescribeDependent(object, role, &lines);
    return SqlStatus();
  }));
  for (const catalog::SystemAcl& entry : snapshot.database().system_acls) {
    using enum catalog::SystemObject::Kind;
    const auto kind = entry.object.kind;
    const std::string noun = kind == kFunction   ? "function"
                             : kind == kLanguage ? "language"
                                                 : "table";
    if (NamesRole(entry.acl, role))
      lines.push_back("privileges for " + noun + " " + entry.object.name);
  }
  for (const catalog::DefaultAcl& entry : snapshot.database().default_acls) {
    if (entry.role != role && !NamesRole(entry.acl, role)) continue;
    const catalog::RolePtr creator = snapshot.FindRoleByOid(entry.role);
    lines.push_back(std::string(entry.role == role ? "owner of" : "privileges for") +
                    " default privileges on new objects belonging to role " +
                    (creator ? creator->name : ""));
  }
  return lines;
}

}  // namespace

SqlStatus AlterOwner(CatalogChange& change, const parser::AlterOwnerStmt& stmt) {
  SQL_ASSIGN_OR_RETURN(const catalog::RolePtr owner, change.FindRole(stmt.owner));
  SQL_ASSIGN_OR_RETURN(CatalogObject object, change.FindObject(stmt.object.kind, stmt.object.name,
                                                               stmt.object.signature));
  return ChangeOwner(change, object, owner->oid);
}

SqlStatus ReassignOwned(CatalogChange& change, const parser::RoleListStmt& stmt) {
  SQL_ASSIGN_OR_RETURN(const std::vector<Oid> roles, FindFormerOwners(change, stmt, "reassign"));
  SQL_ASSIGN_OR_RETURN(const catalog::RolePtr owner, change.FindRole(stmt.new_owner));
  if (!change.access().HasPrivilegesOf(owner->oid))
    return {"42501", "permission denied to reassign objects"};
  return ForEachObjectAndDatabase(change, [&](CatalogObject& object) -> SqlStatus {
    if (std::ranges::find(roles, object.owner()) == roles.end()) return {};
    return ChangeOwner(change, object, owner->oid);
  });
}

SqlStatus DropOwned(CatalogChange& change, const parser::RoleListStmt& stmt) {
  SQL_ASSIGN_OR_RETURN(const std::vector<Oid> roles, FindFormerOwners(change, stmt, "drop"));
  std::vector<Oid> owned;
  SQL_RETURN_IF_ERROR(ForEachObjectAndDatabase(change, [&](CatalogObject& object) -> SqlStatus {
    const bool is_database = object.As<catalog::DatabaseDescriptor>() != nullptr;
    if (!is_database && std::ranges::find(roles, object.owner()) != roles.end()) {
      owned.push_back(object.oid());
      return {};
    }
    for (const Oid role : roles) SQL_RETURN_IF_ERROR(RevokeEverything(change, object, role));
    return {};
  }));
  if (owned.empty()) return {};
  return DropObjects(change.context(), owned, stmt.cascade);
}

SqlStatus RequireNoDependents(CatalogChange& change, const catalog::RoleDescriptor& role) {
  const catalog::SnapshotPtr snapshot = change.snapshot();
  SQL_ASSIGN_OR_RETURN(std::vector<std::string> lines, DependentsIn(*snapshot, role.oid));
  if (lines.size() > kDependentsShownMax) {
    const size_t others = lines.size() - kDependentsShownMax;
    lines.resize(kDependentsShownMax);
    lines.push_back("and " + std::to_string(others) + " other objects");
  }
  for (const auto& [oid, database] : snapshot->databases()) {
    CatalogObject object{*database};
    DescribeDependent(object, role.oid, &lines);
    if (oid == snapshot->database().oid) continue;
    SQL_ASSIGN_OR_RETURN(const auto there, DependentsIn(*snapshot->ForDatabase(oid), role.oid));
    if (there.empty()) continue;
    lines.push_back(std::to_string(there.size()) + (there.size() == 1 ? " object" : " objects") +
                    " in database " + database->name);
  }
  if (lines.empty()) return {};
  std::string detail;
  for (const std::string& line : lines) detail.append(detail.empty() ? "" : "\n").append(line);
  return SqlStatus("2BP01", "role " + InQuotes(role.name) +
                                " cannot be dropped because some objects depend on it")
      .WithDetail(std::move(detail));
}

}  // namespace borealis::session
