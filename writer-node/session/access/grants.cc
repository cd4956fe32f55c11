// Implements GRANT and REVOKE of privileges, and ALTER DEFAULT PRIVILEGES.
#include <algorithm>

#include "writer-node/catalog/system_objects.h"
#include "writer-node/parser/ast_code.h"
#include "writer-node/session/access/granter.h"
#include "writer-node/session/access/system_grants.h"

namespace borealis::session {
namespace {

using catalog::AclItem;
using catalog::AclKind;
using catalog::Oid;
using parser::TargetKind;
using sql::SqlResult;
using sql::SqlStatus;

SqlResult<CatalogObject> FindGrantTarget(CatalogChange& change, TargetKind kind,
                                         const parser::QualifiedName& name,
                                         const parser::Signature& signature) {
  if (kind != TargetKind::kTable) return change.FindObject(kind, name, signature);
  SQL_ASSIGN_OR_RETURN(CatalogObject object, change.FindRelation(name));
  if (object.name() != name.back())
    return SqlStatus("42809", InQuotes(name.back()) + " is an index");
  if (object.acl_kind() == AclKind::kType) {
    return SqlStatus("42809", InQuotes(name.back()) + " is a composite type");
  }
  return object;
}

SqlStatus GrantInSchema(CatalogChange& change, TargetKind kind, const std::string& name,
                        Granter* granter) {
  SQL_ASSIGN_OR_RETURN(const catalog::SchemaDescriptor schema, change.FindSchema(name));
  SQL_RETURN_IF_ERROR(change.access().RequireOnSchema(schema.oid, catalog::kUsagePrivilege));
  if (catalog::IsSystemSchema(schema.oid))
    SQL_RETURN_IF_ERROR(GrantInSystemSchema(change, kind, schema.oid, granter));
  const AclKind wanted = kind == TargetKind::kTable      ? AclKind::kRelation
                         : kind == TargetKind::kSequence ? AclKind::kSequence
                                                         : AclKind::kFunction;
  return ForEachCatalogObject(*change.snapshot(), [&](CatalogObject& object) -> SqlStatus {
    if (object.schema() != schema.oid || object.acl_kind() != wanted) return {};
    const bool procedure = object.kind_name() == "procedure";
    if (kind != TargetKind::kRoutine && procedure != (kind == TargetKind::kProcedure)) return {};
    return granter->Apply(std::move(object));
  });
}

// Returns whether it was a system object, whose privileges hold in an open database too.
SqlResult<bool> GrantOnObject(CatalogChange& change, const parser::ObjectRef& ref,
                              Granter* granter) {
  if (ref.kind == TargetKind::kLanguage) {
    SQL_RETURN_IF_ERROR(GrantOnLanguage(change, ref.name.back(), granter));
    return true;
  }
  SqlResult<CatalogObject> object = FindGrantTarget(change, ref.kind, ref.name, ref.signature);
  if (!object.ok()) {
    SQL_RETURN_IF_ERROR(GrantOnSystemFunction(change, ref, object.status(), granter));
    return true;
  }
  if (const auto* table = object->As<catalog::TableDescriptor>();
      table != nullptr && table->is_virtual) {
    SQL_RETURN_IF_ERROR(GrantOnSystemCatalog(change, *table, granter));
    return true;
  }
  SQL_RETURN_IF_ERROR(granter->Apply(*object));
  const auto* schema = object->As<catalog::SchemaDescriptor>();
  if (schema != nullptr && catalog::IsSystemSchema(schema->oid) && granter->RevokesUsageOfPublic())
    SQL_RETURN_IF_ERROR(CloseSystemSchema(change, *schema));
  return false;
}

// An entry for all schemas replaces the built-in default; one for a schema adds to the result.
SqlStatus ChangeDefaultAcl(CatalogChange& change, const parser::PrivilegeChange& request,
                           catalog::DefaultAcl entry, uint32_t privileges,
                           std::vector<catalog::DefaultAcl>* entries) {
  SQL_ASSIGN_OR_RETURN(const std::vector<Oid> grantees,
                       change.FindRoles(request.grantees, /*allow_public=*/true));
  std::vector<AclItem> neutral;
  if (entry.schema == 0)
    neutral = catalog::BuiltinAcl(static_cast<AclKind>(entry.kind), entry.role);
  entry.acl = neutral;
  const auto found = std::ranges::find_if(*entries, [&entry](const catalog::DefaultAcl& other) {
    return other.role == entry.role && other.schema == entry.schema && other.kind == entry.kind;
  });
  if (found != entries->end()) {
    entry = std::move(*found);
    entries->erase(found);
  }
  const catalog::SnapshotPtr snapshot = change.snapshot();
  SQL_RETURN_IF_ERROR(EditAcl(AclEditor(*snapshot, entry.role, &entry.acl), request, grantees,
                              entry.role, privileges));
  std::ranges::sort(entry.acl, {}, &AclItem::grantee);
  if (entry.acl != neutral) entries->push_back(std::move(entry));
  return {};
}

std::pair<AclKind, std::string_view> DefaultAclKind(TargetKind target) {
  if (target == TargetKind::kTable) return {AclKind::kRelation, "relation"};
  if (target == TargetKind::kSequence) return {AclKind::kSequence, "sequence"};
  if (target == TargetKind::kSchema) return {AclKind::kSchema, "schema"};
  if (target == TargetKind::kType) return {AclKind::kType, "type"};
  return {AclKind::kFunction, "function"};
}

}  // namespace

SqlStatus GrantPrivileges(CatalogChange& change, const parser::GrantStmt& stmt) {
  const parser::PrivilegeChange& request = stmt.change;
  if (stmt.grantor) {
    SQL_ASSIGN_OR_RETURN(const catalog::RolePtr grantor, change.FindRole(*stmt.grantor));
    if (grantor->oid != change.access().role()) return {"0A000", "grantor must be current user"};
  }
  SQL_ASSIGN_OR_RETURN(std::vector<Oid> grantees,
                       change.FindRoles(request.grantees, /*allow_public=*/true));
  Granter granter(change, request, std::move(grantees));
  bool only_system = true;
  for (size_t i = 0; i < stmt.objects.size(); ++i) {
    const parser::QualifiedName& name = stmt.objects[i];
    if (stmt.all_in_schema) {
      SQL_RETURN_IF_ERROR(GrantInSchema(change, request.target, name.back(), &granter));
      only_system &= name.back() == "pg_catalog" || name.back() == "information_schema";
      continue;
    }
    SQL_ASSIGN_OR_RETURN(
        const bool of_system,
        GrantOnObject(change, {request.target, name, "", stmt.signatures[i]}, &granter));
    only_system &= of_system;
  }
  const catalog::DatabaseDescriptor database = change.snapshot()->database();
  const bool always_enforced = only_system || request.target == TargetKind::kDatabase ||
                               !parser::RoutineKindWord(request.target).empty();
  if (!request.grant && !database.enforce_privileges && !always_enforced) {
    change.context().Warn(
        "01000", "database " + InQuotes(database.name) + " does not enforce privileges",
        "The change is stored, and takes effect after ALTER DATABASE ... ENFORCE_PRIVILEGES true.");
  }
  return {};
}

SqlStatus AlterDefaultPrivileges(CatalogChange& change,
                                 const parser::AlterDefaultPrivilegesStmt& stmt) {
  const auto [kind, noun] = DefaultAclKind(stmt.change.target);
  if (NamesColumns(stmt.change)) return {"0LP01", "default privileges cannot be set for columns"};
  if (kind == AclKind::kSchema && !stmt.schemas.empty()) {
    return {"0LP01", "cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS"};
  }
  SQL_ASSIGN_OR_RETURN(const uint32_t privileges,
                       ObjectPrivileges(stmt.change, catalog::AllPrivileges(kind), noun));
  SQL_ASSIGN_OR_RETURN(std::vector<Oid> roles,
                       change.FindRoles(stmt.roles, /*allow_public=*/false));
  if (roles.empty()) roles.push_back(change.access().role());
  std::vector<Oid> schemas;
  for (const std::string& name : stmt.schemas) {
    SQL_ASSIGN_OR_RETURN(const catalog::SchemaDescriptor schema, change.FindSchema(name));
    schemas.push_back(schema.oid);
  }
  if (schemas.empty()) schemas.push_back(0);
  catalog::DatabaseDescriptor database = change.snapshot()->database();
  for (const Oid role : roles) {
    SQL_RETURN_IF_ERROR(change.access().RequireMemberOf(role));
    for (const Oid schema : schemas) {
      SQL_RETURN_IF_ERROR(ChangeDefaultAcl(change, stmt.change,
                                           {0, role, schema, static_cast<char>(kind)}, privileges,
                                           &database.default_acls));
    }
  }
  return change.Stored(change.ddl().Put(&database));
}

}  // namespace borealis::session
