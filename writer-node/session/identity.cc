// Applies the current role to statements: the schemas that they search, and their privileges.
#include <algorithm>

#include "common/env/loop_lock.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/session/access/plan_privileges.h"
#include "writer-node/session/ddl.h"
#include "writer-node/session/session.h"

namespace borealis::session {

const PlanScope& Session::ScopeFor(const catalog::CatalogSnapshot& snapshot) {
  const std::string& path = settings_.Text(SettingId::kSearchPath);
  if (scope_catalog_ == snapshot.number() && scope_.role == current_role() && scope_path_ == path) {
    scope_.enable = settings_.plan_switches();
    return scope_;
  }
  env::HoldLoopLock();
  scope_catalog_ = snapshot.number();
  scope_path_ = path;
  scope_ = {client_.database_oid, current_role(), {}, ""};
  scope_.requester = {&functions_, services_.txns->workspace(), manager_->options().pool_bytes};
  scope_.enable = settings_.plan_switches();
  const std::string& temporary = TemporarySchemaName(*this);
  if (snapshot.FindSchema(temporary) != nullptr) scope_.temp_schema = temporary;
  const catalog::RoleAccess access(snapshot, scope_.role);
  const catalog::RolePtr role = snapshot.FindRoleByOid(scope_.role);
  for (std::string name : settings_.search_path()) {
    if (name == "$user" && role != nullptr) name = role->name;
    if (name == "pg_temp" && !scope_.temp_schema.empty()) name = scope_.temp_schema;
    const catalog::SchemaDescriptor* schema = snapshot.FindSchema(name);
    // "pg_temp" stays although there is no such schema yet: CREATE may have to make it.
    const bool usable = schema == nullptr ? name == "pg_temp"
                                          : (access.On(*schema) & catalog::kUsagePrivilege) != 0 &&
                                                access.RequireOwnIfTemporary(name, temporary).ok();
    if (usable && std::ranges::find(scope_.search_path, name) == scope_.search_path.end()) {
      scope_.search_path.push_back(std::move(name));
    }
  }
  return scope_;
}

sql::SqlStatus Session::CheckPrivileges(const planner::Plan& plan,
                                        const catalog::CatalogSnapshot& snapshot) {
  env::HoldLoopLock();
  SQL_RETURN_IF_ERROR(CheckPlanPrivileges(plan, snapshot, rights(), services_.txns));
  sequences_.NoteWrittenTables(plan);
  return {};
}

// The answer follows from the plan, the catalog and the role alone, and GRANT, REVOKE and changes
// of roles all give the catalog a new number.
sql::SqlStatus Session::CheckQueryPrivileges(Query* query, const planner::Plan& plan,
                                             const catalog::CatalogSnapshot& snapshot) {
  if (snapshot.present() != nullptr || rights().confined) return CheckPrivileges(plan, snapshot);
  const std::pair<uint64_t, catalog::Oid> asked(snapshot.number(), current_role());
  // Another session may have planned the query again while this one waited.
  const bool shared = query->plan.get() == &plan;
  if (!shared || query->memo.allowed_for != asked) {
    env::HoldLoopLock();
    SQL_RETURN_IF_ERROR(CheckPlanPrivileges(plan, snapshot, rights(), services_.txns));
    if (shared) query->memo.allowed_for = asked;
  }
  sequences_.NoteWrittenTables(plan);
  return {};
}

}  // namespace borealis::session
