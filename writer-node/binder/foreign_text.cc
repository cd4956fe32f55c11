#include "writer-node/binder/foreign_text.h"

#include <algorithm>
#include <string>

#include "common/sql/extensions/extension_types.h"
#include "writer-node/catalog/privileges.h"

namespace borealis::binder {
namespace {

// A user's function is confined while it runs. These are not, though they use the caller's rights
// for more than its tables, or run a query that they are given.
constexpr std::string_view kActingFunctions[] = {"borealis.backtrack",
                                                 "pg_cancel_backend",
                                                 "pg_stat_reset",
                                                 "pg_stat_reset_single_table_counters",
                                                 "pg_stat_statements_reset",
                                                 "pg_terminate_backend",
                                                 "set_config",
                                                 "ts_rewrite",
                                                 "ts_stat"};

bool UsesCallersRights(std::string_view name) {
  return std::ranges::count(kActingFunctions, name) > 0 || name.starts_with("pg_logical_slot_") ||
         name == "pg_stat_get_activity" || name.starts_with("pg_stat_get_backend_") ||
         name.find("replication_slot") != std::string_view::npos;
}

// The plan then stands only as long as no role changes.
void DependOnRoles(Binder& binder) {
  binder.out_->code.policies_catalog = binder.catalog_.number();
}

}  // namespace

catalog::Oid ForeignAuthorWithin(Binder& binder, catalog::Oid owner) {
  const catalog::Oid role = binder.options_.role;
  if (binder.catalog_.database().enforce_privileges || binder.foreign_author_ != 0 ||
      owner == role || owner == catalog::kBootstrapRoleOid) {
    return binder.foreign_author_;
  }
  DependOnRoles(binder);
  return catalog::Trusts(binder.catalog_, role, owner) ? 0 : owner;
}

// Where privileges are enforced, the plan is refused without them.
bool LendsRights(Binder& binder, const catalog::TableDescriptor& view, uint32_t privileges) {
  if (binder.catalog_.database().enforce_privileges) return true;
  const auto is_granted = [&](catalog::Oid role) {
    if (role == 0 || role == view.owner) return true;
    DependOnRoles(binder);
    const catalog::RoleAccess access(binder.catalog_, role);
    return access.superuser() ||
           (privileges & ~access.Granted(catalog::AclKind::kRelation, view.acl, view.owner)) == 0;
  };
  return is_granted(binder.check_as_ != 0 ? binder.check_as_ : binder.options_.role) &&
         is_granted(binder.foreign_author_);
}

void CheckBuiltinCall(Binder& binder, std::string_view name, int location) {
  // The code of an extension's function has a name too, which has no privileges to revoke.
  const std::string_view extension = sql::ExtensionOfFunction(name);
  if (!extension.empty() && extension != "borealis" && sql::FunctionExists(name)) {
    DependOnRoles(binder);
    if (!catalog::RoleAccess(binder.catalog_, binder.options_.role).superuser())
      Rethrow(catalog::PermissionDenied("function", name), location);
  }
  if (binder.catalog_.database().enforce_privileges || !IsInForeignText(binder) ||
      !UsesCallersRights(name)) {
    return;
  }
  Fail("42501", "permission denied for function " + std::string(name), location,
       "Call it in a SECURITY DEFINER function, or let the database enforce privileges.",
       "Where privileges are not enforced, a table, a type or another role's view cannot call it.");
}

}  // namespace borealis::binder
