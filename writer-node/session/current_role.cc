#include "writer-node/session/current_role.h"

#include "common/sql/sqlstate.h"
#include "writer-node/catalog/privileges.h"

namespace borealis::session {

std::string CurrentRole::SessionName() const {
  const catalog::RolePtr role = runner_.StatementCatalog()->FindRoleByOid(of_session());
  return role != nullptr ? role->name : settings_.Text(SettingId::kSessionAuthorization);
}

std::string CurrentRole::CurrentName() const {
  const catalog::RolePtr role = runner_.StatementCatalog()->FindRoleByOid(current());
  if (role != nullptr) return role->name;
  const bool assumed = settings_.Int(SettingId::kRole) != 0;
  return settings_.Text(assumed ? SettingId::kRole : SettingId::kSessionAuthorization);
}

// Roles are looked up outside the transaction, unless that has changed the catalog: SET must not
// take the transaction's snapshot.
sql::SqlResult<catalog::SnapshotPtr> CurrentRole::CatalogForRoles() {
  return runner_.block().has_ddl() ? runner_.ExactCatalog() : runner_.StrongCatalog();
}

sql::SqlResult<bool> CurrentRole::IsSuperuser() {
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, CatalogForRoles());
  return catalog::RoleAccess(*snapshot, rights()).superuser();
}

sql::SqlStatus CurrentRole::SetRole(const std::optional<std::string>& chosen, bool local) {
  SQL_RETURN_IF_ERROR(CheckNotImposed("role"));
  const std::string name = chosen.value_or(default_role_);
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot,
                       name == "none"
                           ? sql::SqlResult<catalog::SnapshotPtr>(runner_.StatementCatalog())
                           : CatalogForRoles());
  catalog::Oid assumed = 0;
  if (name != "none") {
    const catalog::RolePtr role = snapshot->FindRole(name);
    if (role == nullptr)
      return {sql::sqlstate::kInvalidParameterValue, "role \"" + name + "\" does not exist"};
    if (!catalog::RoleAccess(*snapshot, of_session()).IsMemberOf(role->oid)) {
      return {sql::sqlstate::kInsufficientPrivilege,
              "permission denied to set role \"" + name + "\""};
    }
    assumed = role->oid;
  }
  settings_.SetChecked(SettingId::kRole, name, assumed, local);
  const bool superuser = catalog::RoleAccess(*snapshot, current()).superuser();
  settings_.SetChecked(SettingId::kIsSuperuser, superuser ? "on" : "off", 0, local);
  return {};
}

sql::SqlStatus CurrentRole::SetSessionAuthorization(const std::optional<std::string>& name,
                                                    bool local) {
  SQL_RETURN_IF_ERROR(CheckNotImposed("session_authorization"));
  catalog::RolePtr role = runner_.LatestCatalog()->FindRoleByOid(client_.login_role);
  if (name) {
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, CatalogForRoles());
    role = snapshot->FindRole(*name);
    if (role == nullptr)
      return {sql::sqlstate::kInvalidParameterValue, "role \"" + *name + "\" does not exist"};
    if (role->oid != client_.login_role &&
        !catalog::RoleAccess(*snapshot, client_.login_role).superuser()) {
      return {sql::sqlstate::kInsufficientPrivilege,
              "permission denied to set session authorization \"" + *name + "\""};
    }
  }
  const bool known = role != nullptr;  // the login role may have been dropped
  settings_.SetChecked(SettingId::kSessionAuthorization, known ? role->name : client_.user,
                       known ? role->oid : client_.login_role, local);
  settings_.SetChecked(SettingId::kRole, "none", 0, local);
  settings_.SetChecked(SettingId::kIsSuperuser, known && role->superuser ? "on" : "off", 0, local);
  return {};
}

// Otherwise a materialized view's query could take over the role of whoever refreshes it.
sql::SqlStatus CurrentRole::CheckNotImposed(const std::string& setting) const {
  if (!rights_.imposed && !rights_.confined) return {};
  const char* const place = rights_.restricted ? "security-restricted operation"
                            : rights_.imposed  ? "security-definer function"
                                               : "another role's code";
  return {sql::sqlstate::kInsufficientPrivilege,
          "cannot set parameter \"" + setting + "\" within " + place};
}

}  // namespace borealis::session
