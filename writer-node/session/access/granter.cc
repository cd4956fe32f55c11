#include "writer-node/session/access/granter.h"

#include <algorithm>
#include <bit>
#include <cctype>
#include <map>

#include "writer-node/catalog/system_objects.h"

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

}  // namespace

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

std::pair<Oid, uint32_t> Granter::ChooseGrantor(const Target& target, uint32_t privileges) const {
  const catalog::RoleAccess& access = change_.access();
  if (access.superuser()) return {target.owner, privileges};
  // TRIGGER is more than an open database shares: it lets a role attach others' functions.
  const uint32_t withheld = request_.grant ? uint32_t{catalog::kTriggerPrivilege} : 0;
  if (target.shared && !access.HasPrivilegesOf(target.owner))
    return {target.owner, privileges & ~withheld};
  std::pair<Oid, uint32_t> best{access.role(), 0};
  for (const Oid role : catalog::RolesOf(*change_.snapshot(), access.role(), /*inherited=*/true)) {
    if (!access.HasPrivilegesOf(role)) continue;  // the code is confined
    uint32_t options = role == target.owner ? privileges : 0;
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

SqlStatus Granter::Edit(CatalogObject& object, bool shared) {
  const AclKind kind = object.acl_kind();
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
  return {};
}

SqlStatus Granter::Apply(CatalogObject object) {
  const CatalogObject before = object;
  SQL_RETURN_IF_ERROR(Edit(object, change_.IsShared(object)));
  return object.descriptor == before.descriptor ? change_.Lock(object) : change_.Put(object);
}

SqlStatus Granter::Apply(const catalog::SystemObject& object,
                         catalog::DatabaseDescriptor* database) {
  if (NamesColumns(request_)) return {"0LP01", "column privileges are only valid for relations"};
  const AclKind kind = catalog::AclKindOf(object);
  const std::string noun = kind == AclKind::kFunction ? "function" : "language";
  SQL_ASSIGN_OR_RETURN(const uint32_t privileges,
                       ObjectPrivileges(request_, catalog::AllPrivileges(kind), noun));
  std::vector<AclItem> acl = catalog::SystemAclOf(*database, object);
  SQL_RETURN_IF_ERROR(Change(
      {kind, catalog::kBootstrapRoleOid, acl, noun + " " + object.name, InQuotes(object.name)},
      privileges, &acl));
  catalog::SetSystemAcl(object, std::move(acl), database);
  return {};
}

SqlStatus Granter::Apply(const catalog::TableDescriptor& table,
                         catalog::DatabaseDescriptor* database) {
  CatalogObject object{catalog::WithSystemAcls(*database, table)};
  SQL_RETURN_IF_ERROR(Edit(object, /*shared=*/false));
  const catalog::TableDescriptor& edited = *object.As<catalog::TableDescriptor>();
  const std::vector<AclItem> none;
  catalog::SetSystemAcl(catalog::SystemRelation(table), edited.acl.value_or(none), database);
  for (const catalog::ColumnDescriptor& column : edited.columns)
    catalog::SetSystemAcl(catalog::SystemRelation(table, column.name), column.acl.value_or(none),
                          database);
  return {};
}

bool Granter::RevokesUsageOfPublic() const {
  const auto is_usage = [](const parser::PrivilegeRef& named) {
    return named.name.empty() || named.name == "usage";
  };
  return !request_.grant && !request_.grant_option && std::ranges::count(grantees_, 0) > 0 &&
         std::ranges::any_of(request_.privileges, is_usage);
}

}  // namespace borealis::session
