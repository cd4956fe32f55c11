// Implements GRANT and REVOKE of privileges, and ALTER DEFAULT PRIVILEGES.
#include <algorithm>
#include <bit>
#include <cctype>
#include <map>

#include "writer-node/parser/ast_code.h"
#include "writer-node/session/access/acl_editor.h"
#include "writer-node/session/access/catalog_change.h"

namespace borealis::session {
namespace {

using catalog::AclItem;
using catalog::AclKind;
using catalog::Oid;
using parser::TargetKind;
using sql::SqlResult;
using sql::SqlStatus;

// Returns the privilege's bit, or all of `allowed` for ALL. `noun` names the kind of object.
SqlResult<uint32_t> PrivilegeBits(const std::string& name, uint32_t allowed,
                                  std::string_view noun) {
  if (name.empty()) return allowed;
  constexpr std::string_view kNames[] = {"insert",   "select",     "update",  "delete",
                                         "truncate", "references", "trigger", "execute",
                                         "usage",    "create",     "temp",    "connect"};
  const std::string_view wanted =
      name == "temporary" ? std::string_view("temp") : std::string_view(name);
  const auto* const found = std::ranges::find(kNames, wanted);
  if (found == std::end(kNames))
    return SqlStatus("42601", "unrecognized privilege type " + InQuotes(name));
  const uint32_t bit = 1U << (found - std::begin(kNames));
  if ((bit & allowed) != 0) return bit;
  std::string upper(*found);
  for (char& c : upper) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return SqlStatus("0LP01", "invalid privilege type " + upper + " for " + std::string(noun));
}

// Returns the privileges that the statement names for whole objects.
SqlResult<uint32_t> ObjectPrivileges(const parser::PrivilegeChange& request, uint32_t allowed,
                                     std::string_view noun) {
  uint32_t privileges = 0;
  for (const parser::PrivilegeRef& privilege : request.privileges) {
    if (!privilege.columns.empty()) continue;
    SQL_ASSIGN_OR_RETURN(const uint32_t bits, PrivilegeBits(privilege.name, allowed, noun));
    privileges |= bits;
  }
  return privileges;
}

bool NamesColumns(const parser::PrivilegeChange& request) {
  return std::ranges::any_of(request.privileges, [](const auto& p) { return !p.columns.empty(); });
}

SqlStatus EditAcl(AclEditor editor, const parser::PrivilegeChange& request,
                  const std::vector<Oid>& grantees, Oid grantor, uint32_t privileges) {
  for (const Oid grantee : grantees) {
    AclItem item{grantee, grantor, privileges, request.grant_option ? privileges : 0};
    if (!request.grant && request.grant_option) item.privileges = 0;
    SQL_RETURN_IF_ERROR(request.grant ? editor.Grant(item) : editor.Revoke(item, request.cascade));
  }
  return {};
}

// Applies one GRANT or REVOKE to one object after another.
class Granter {
 public:
  Granter(CatalogChange& change, const parser::PrivilegeChange& request, std::vector<Oid> grantees)
      : change_(change), request_(request), grantees_(std::move(grantees)) {}

  SqlStatus Apply(CatalogObject object);

 private:
  // An ACL to change, and what the messages about it say.
  struct Target {
    AclKind kind;
    Oid owner;
    std::vector<AclItem> rights;  // decides what the current role may grant
    std::string denied;           // table t
    std::string described;        // "t"
    bool shared = false;          // see CatalogChange::IsShared()
  };
  // Returns the role in whose name the privileges change, with its grant options among them.
  std::pair<Oid, uint32_t> ChooseGrantor(const Target& target, uint32_t privileges) const;
  SqlStatus Change(const Target& target, uint32_t privileges, std::vector<AclItem>* acl);
  SqlStatus ApplyToColumns(catalog::TableDescriptor* table, uint32_t table_privileges, bool shared);

  CatalogChange& change_;
  const parser::PrivilegeChange& request_;
  const std::vector<Oid> grantees_;
};

std::pair<Oid, uint32_t> Granter::ChooseGrantor(const Target& target, uint32_t privileges) const {
  const catalog::RoleAccess& access = change_.access();
  if (access.HasPrivilegesOf(target.owner)) return {target.owner, privileges};
  // TRIGGER is more than an open database shares: it lets a role attach others' functions.
  const uint32_t withheld = request_.grant ? uint32_t{catalog::kTriggerPrivilege} : 0;
  if (target.shared) return {target.owner, privileges & ~withheld};
  std::pair<Oid, uint32_t> best{access.role(), 0};
  for (const Oid role : catalog::RolesOf(*change_.snapshot(), access.role(), /*inherited=*/true)) {
    uint32_t options = 0;
    for (const AclItem& item : target.rights) {
      if (item.grantee == role) options |= item.grant_options & privileges;
    }
    if (std::popcount(options) > std::popcount(best.second)) best = {role, options};
  }
  return best;
}

SqlStatus Granter::Change(const Target& target, uint32_t privileges, std::vector<AclItem>* acl) {
  const auto [grantor, options] = ChooseGrantor(target, privileges);
  const bool may_use = change_.access().Granted(target.kind, target.rights, target.owner) != 0 ||
                       (change_.access().unrestricted() && target.kind != AclKind::kDatabase &&
                        target.kind != AclKind::kFunction);
  if (options == 0 && !may_use) {
    return {"42501", "permission denied for " + target.denied};
  }
  const bool all = request_.privileges[0].name.empty();
  if (options == 0 || (!all && options != privileges)) {
    change_.context().Warn(request_.grant ? "01007" : "01006",
                           std::string(options == 0 ? "no privileges " : "not all privileges ") +
                               (request_.grant ? "were granted" : "could be revoked") + " for " +
                               target.described);
  }
  const catalog::SnapshotPtr snapshot = change_.snapshot();
  return EditAcl(AclEditor(*snapshot, target.owner, acl), request_, grantees_, grantor, options);
}

SqlStatus Granter::ApplyToColumns(catalog::TableDescriptor* table, uint32_t table_privileges,
                                  bool shared) {
  const uint32_t allowed = catalog::AllPrivileges(AclKind::kColumn);
  std::map<std::string, uint32_t> named;
  for (const parser::PrivilegeRef& privilege : request_.privileges) {
    for (const std::string& column : privilege.columns) {
      SQL_ASSIGN_OR_RETURN(const uint32_t bits, PrivilegeBits(privilege.name, allowed, "column"));
      if (table->FindColumn(column) == nullptr) {
        return {"42703", "column " + InQuotes(column) + " of relation " + InQuotes(table->name) +
                             " does not exist"};
      }
      named[column] |= bits;
    }
  }
  for (catalog::ColumnDescriptor& column : table->columns) {
    // Revoking a privilege on the table revokes it on each column.
    const uint32_t implied = !request_.grant && column.acl ? table_privileges & allowed : 0;
    const uint32_t privileges = named[column.name] | implied;
    if (privileges == 0) continue;
    std::vector<AclItem> acl = column.acl.value_or(std::vector<AclItem>());
    const std::string described =
        "column " + InQuotes(column.name) + " of relation " + InQuotes(table->name);
    Target target{AclKind::kColumn,
                  table->owner,
                  table->acl.value_or(catalog::BuiltinAcl(AclKind::kRelation, table->owner)),
                  described,
                  described,
                  shared};
    target.rights.insert(target.rights.end(), acl.begin(), acl.end());
    SQL_RETURN_IF_ERROR(Change(target, privileges, &acl));
    column.acl = acl.empty() ? catalog::Acl() : catalog::Acl(std::move(acl));
  }
  return {};
}

SqlStatus Granter::Apply(CatalogObject object) {
  const CatalogObject before = object;
  const AclKind kind = object.acl_kind();
  const bool shared = change_.IsShared(object);
  if (kind != AclKind::kRelation && NamesColumns(request_)) {
    return {"0LP01", "column privileges are only valid for relations"};
  }
  uint32_t allowed = catalog::AllPrivileges(kind);
  const bool sequence_as_table =
      kind == AclKind::kSequence && request_.target == TargetKind::kTable;
  if (sequence_as_table) allowed |= catalog::AllPrivileges(AclKind::kRelation);
  const std::string noun(kind == AclKind::kRelation ? "table" : object.kind_name());
  SQL_ASSIGN_OR_RETURN(uint32_t privileges, ObjectPrivileges(request_, allowed, noun));
  if ((privileges & ~catalog::AllPrivileges(kind)) != 0 && !request_.privileges[0].name.empty()) {
    change_.context().Warn("0LP01", "sequence " + InQuotes(object.name()) +
                                        " only supports USAGE, SELECT, and UPDATE privileges");
  }
  privileges &= catalog::AllPrivileges(kind);
  if (privileges != 0) {
    catalog::Acl& stored = *object.acls()[0];
    std::vector<AclItem> acl = stored.value_or(catalog::BuiltinAcl(kind, object.owner()));
    SQL_RETURN_IF_ERROR(Change(
        {kind, object.owner(), acl, noun + " " + object.name(), InQuotes(object.name()), shared},
        privileges, &acl));
    stored = std::move(acl);
  }
  if (kind == AclKind::kRelation) {
    SQL_RETURN_IF_ERROR(ApplyToColumns(object.As<catalog::TableDescriptor>(), privileges, shared));
  }
  return object.descriptor == before.descriptor ? change_.Lock(object) : change_.Put(object);
}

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

  if (schema.oid == catalog::kPgCatalogSchemaOid || schema.oid == catalog::kInformationSchemaOid) {
    return sql::FeatureNotSupported("changing a system catalog");
  }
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
  for (size_t i = 0; i < stmt.objects.size(); ++i) {
    const parser::QualifiedName& name = stmt.objects[i];
    if (stmt.all_in_schema) {
      SQL_RETURN_IF_ERROR(GrantInSchema(change, request.target, name.back(), &granter));
      continue;
    }
    SQL_ASSIGN_OR_RETURN(CatalogObject object,
                         FindGrantTarget(change, request.target, name, stmt.signatures[i]));
    SQL_RETURN_IF_ERROR(granter.Apply(std::move(object)));
  }
  const catalog::DatabaseDescriptor database = change.snapshot()->database();
  const bool always_enforced =
      request.target == TargetKind::kDatabase || !parser::RoutineKindWord(request.target).empty();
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
