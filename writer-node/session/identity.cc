// Tracks who the session is: its database, its roles and the schemas that it searches.
#include <algorithm>

#include "common/env/loop_lock.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/session/access/plan_privileges.h"
#include "writer-node/session/ddl.h"
#include "writer-node/session/session.h"

namespace borealis::session {

catalog::Oid Session::session_role() {
  return static_cast<catalog::Oid>(settings_.Int(SettingId::kSessionAuthorization));
}

catalog::Oid Session::current_role() {
  if (nested_role_ != 0) return nested_role_;
  const auto assumed = static_cast<catalog::Oid>(settings_.Int(SettingId::kRole));
  return assumed != 0 ? assumed : session_role();
}

std::string Session::SessionUser() {
  const catalog::RolePtr role = StatementCatalog()->FindRoleByOid(session_role());
  return role != nullptr ? role->name : settings_.Text(SettingId::kSessionAuthorization);
}

std::string Session::CurrentUser() {
  const catalog::RolePtr role = StatementCatalog()->FindRoleByOid(current_role());
  if (role != nullptr) return role->name;
  const bool assumed = settings_.Int(SettingId::kRole) != 0;
  return settings_.Text(assumed ? SettingId::kRole : SettingId::kSessionAuthorization);
}

// Roles are looked up outside the transaction, unless that has changed the catalog: SET must not
// take the transaction's snapshot.
sql::SqlResult<catalog::SnapshotPtr> Session::CatalogForRoles() {
  return block_.has_ddl() ? ExactCatalog() : StrongCatalog();
}

sql::SqlStatus Session::SetRole(const std::string& name, bool local) {
  SQL_ASSIGN_OR_RETURN(
      const catalog::SnapshotPtr snapshot,
      name == "none" ? SqlResult<catalog::SnapshotPtr>(StatementCatalog()) : CatalogForRoles());
  catalog::Oid assumed = 0;
  if (name != "none") {
    const catalog::RolePtr role = snapshot->FindRole(name);
    if (role == nullptr) return {"22023", "role \"" + name + "\" does not exist"};
    if (!catalog::RoleAccess(*snapshot, session_role()).IsMemberOf(role->oid)) {
      return {"42501", "permission denied to set role \"" + name + "\""};
    }
    assumed = role->oid;
  }
  settings_.SetChecked(SettingId::kRole, name, assumed, local);
  const bool superuser = catalog::RoleAccess(*snapshot, current_role()).superuser();
  settings_.SetChecked(SettingId::kIsSuperuser, superuser ? "on" : "off", 0, local);
  return {};
}

sql::SqlStatus Session::SetSessionAuthorization(const std::optional<std::string>& name,
                                                bool local) {
  catalog::RolePtr role = LatestCatalog()->FindRoleByOid(role_oid_);
  if (name) {
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, CatalogForRoles());
    role = snapshot->FindRole(*name);
    if (role == nullptr) return {"22023", "role \"" + *name + "\" does not exist"};
    if (role->oid != role_oid_ && !catalog::RoleAccess(*snapshot, role_oid_).superuser()) {
      return {"42501", "permission denied to set session authorization \"" + *name + "\""};
    }
  }
  const bool known = role != nullptr;  // the login role may have been dropped
  settings_.SetChecked(SettingId::kSessionAuthorization, known ? role->name : user_,
                       known ? role->oid : role_oid_, local);
  settings_.SetChecked(SettingId::kRole, "none", 0, local);
  settings_.SetChecked(SettingId::kIsSuperuser, known && role->superuser ? "on" : "off", 0, local);
  return {};
}

const PlanScope& Session::ScopeFor(const catalog::CatalogSnapshot& snapshot) {
  const std::string& path = settings_.Text(SettingId::kSearchPath);
  if (scope_catalog_ == snapshot.number() && scope_.role == current_role() && scope_path_ == path) {
    return scope_;
  }
  scope_catalog_ = snapshot.number();
  scope_path_ = path;
  scope_ = {database_oid_, current_role(), {}, ""};
  scope_.requester = {this, services_.txns->workspace()};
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
                                          : (access.On(*schema) & catalog::kUsagePrivilege) != 0;
    if (usable && std::ranges::find(scope_.search_path, name) == scope_.search_path.end()) {
      scope_.search_path.push_back(std::move(name));
    }
  }
  return scope_;
}

std::vector<std::string> Session::SearchPath(bool with_implicit) {
  env::HoldLoopLock();
  const PlanScope& scope = ScopeFor(*StatementCatalog());
  std::vector<std::string> path = scope.search_path;
  std::erase(path, "pg_temp");
  if (!with_implicit) return path;
  for (const std::string& implicit : {std::string("pg_catalog"), scope.temp_schema}) {
    if (!implicit.empty() && std::ranges::find(path, implicit) == path.end()) {
      path.insert(path.begin(), implicit);
    }
  }
  return path;
}

sql::SqlStatus Session::CheckPrivileges(const planner::Plan& plan,
                                        const catalog::CatalogSnapshot& snapshot) {
  SQL_RETURN_IF_ERROR(CheckPlanPrivileges(plan, snapshot, current_role()));
  NoteWrittenTables(plan);
  return {};
}

// The answer follows from the plan, the catalog and the role alone, and GRANT, REVOKE and changes
// of roles all give the catalog a new number.
sql::SqlStatus Session::CheckQueryPrivileges(Query* query,
                                             const catalog::CatalogSnapshot& snapshot) {
  const std::pair<uint64_t, catalog::Oid> asked(snapshot.number(), current_role());
  if (query->memo.allowed_for != asked) {
    SQL_RETURN_IF_ERROR(CheckPlanPrivileges(*query->plan, snapshot, asked.second));
    query->memo.allowed_for = asked;
  }
  NoteWrittenTables(*query->plan);
  return {};
}

void Session::NoteWrittenTables(const planner::Plan& plan) {
  for (const binder::RequiredPrivilege& required : plan.privileges) {
    if ((required.privileges & (binder::kNeedsInsert | binder::kNeedsUpdate)) != 0) {
      written_tables_.push_back(required.object);
    }
  }
}

}  // namespace borealis::session
