// Implements CREATE, ALTER and DROP ROLE, and GRANT and REVOKE of roles.
#include <algorithm>

#include "common/sql/io.h"
#include "writer-node/pgwire/scram.h"
#include "writer-node/session/access/catalog_change.h"
#include "writer-node/session/access/passwords.h"
#include "writer-node/session/code/code_session.h"

namespace borealis::session {
namespace {

using catalog::Oid;
using catalog::RoleDescriptor;
using sql::SqlResult;
using sql::SqlStatus;

constexpr size_t kMd5PasswordBytes = 35;

SqlStatus RefuseReservedName(const std::string& name, std::string detail) {
  if (!name.starts_with("pg_")) return {};
  return SqlStatus("42939", "role name " + InQuotes(name) + " is reserved")
      .WithDetail(std::move(detail));
}

SqlStatus RequireFreeRoleName(CatalogChange& change, const std::string& name) {
  SQL_RETURN_IF_ERROR(RefuseReservedName(name, "Role names starting with \"pg_\" are reserved."));
  if (change.snapshot()->FindRole(name) == nullptr) return {};
  return {"42710", "role " + InQuotes(name) + " already exists"};
}

SqlStatus SetPassword(CatalogChange& change, const std::string& password, RoleDescriptor* role) {
  if (password.empty() || PasswordMatches(password, "")) {
    change.context().Notice("00000", "empty string is not a valid password, clearing password");
    role->scram_verifier.clear();
  } else if (pgwire::ScramVerifier::Parse(password).ok()) {
    role->scram_verifier = password;
  } else if (password.starts_with("md5") && password.size() == kMd5PasswordBytes &&
             password.find_first_not_of("0123456789abcdef", 3) == std::string::npos) {
    return sql::FeatureNotSupported("an MD5 password").WithHint("Use SCRAM-SHA-256.");
  } else {
    SQL_ASSIGN_OR_RETURN_BASE(role->scram_verifier,
                              MakePasswordVerifier(password, *change.context().services().random));
  }
  return {};
}

SqlStatus ApplyAttributes(CatalogChange& change, const parser::RoleStmt& stmt,
                          RoleDescriptor* role) {
  role->can_login = stmt.login.value_or(role->can_login);
  role->superuser = stmt.superuser.value_or(role->superuser);
  role->create_db = stmt.create_db.value_or(role->create_db);
  role->create_role = stmt.create_role.value_or(role->create_role);
  role->inherit = stmt.inherit.value_or(role->inherit);
  role->replication = stmt.replication.value_or(role->replication);
  role->bypass_rls = stmt.bypass_rls.value_or(role->bypass_rls);
  role->connection_limit = stmt.connection_limit.value_or(role->connection_limit);
  if (stmt.connection_limit.value_or(0) < -1) {
    return {"22023", "invalid connection limit: " + std::to_string(role->connection_limit)};
  }
  if (stmt.valid_until) {
    sql::IoContext io;
    io.session = &change.context().functions();
    io.now_micros = io.session->TransactionTimestamp();
    SQL_ASSIGN_OR_RETURN(const sql::Datum until,
                         sql::TextInput({sql::oid::kTimestamptz, -1}, *stmt.valid_until, io));
    role->valid_until = until.int_value();
  }
  if (stmt.password_null) role->scram_verifier.clear();
  if (!stmt.password) return {};
  SQL_RETURN_IF_ERROR(SetPassword(change, *stmt.password, role));
  auto* const code =
      static_cast<CodeSession*>(change.context().block().FindHooks(typeid(CodeSession)));
  return code->CheckPassword(*role, *stmt.password);
}

// ---- membership

SqlStatus RequireAdminOf(CatalogChange& change, const RoleDescriptor& role) {
  if (role.superuser && !change.access().superuser()) {
    return {"42501", "must be superuser to alter superusers"};
  }
  if (change.HasAttribute(&RoleDescriptor::create_role) || change.access().IsAdminOf(role.oid))
    return {};
  return {"42501", "must have admin option on role " + InQuotes(role.name)};
}

SqlStatus AddMember(CatalogChange& change, const RoleDescriptor& role, Oid member_oid, Oid grantor,
                    bool admin) {
  RoleDescriptor member = *change.snapshot()->FindRoleByOid(member_oid);
  if (role.oid == catalog::kDatabaseOwnerRoleOid) {
    return {"0A000", "role " + InQuotes(role.name) + " cannot have explicit members"};
  }
  if (member.oid == catalog::kDatabaseOwnerRoleOid) {
    return {"0A000", "role " + InQuotes(member.name) + " cannot be a member of any role"};
  }
  for (const Oid above : catalog::RolesOf(*change.snapshot(), role.oid, /*inherited=*/false)) {
    if (above == member.oid) {
      return {"0LP01",
              "role " + InQuotes(role.name) + " is a member of role " + InQuotes(member.name)};
    }
    // A concurrent GRANT that would close a cycle changes one of these roles.
    SQL_RETURN_IF_ERROR(change.Stored(change.ddl().KeepRoleUnchanged(above)));
  }
  const auto found = std::ranges::find(member.member_of, role.oid, &catalog::RoleMembership::role);
  if (found == member.member_of.end()) {
    member.member_of.push_back({role.oid, grantor, admin});
  } else if (admin && !found->admin) {
    *found = {role.oid, grantor, admin};
  } else {
    change.context().Notice("00000", "role " + InQuotes(member.name) +
                                         " is already a member of role " + InQuotes(role.name));
    return {};
  }
  return change.Stored(change.ddl().Put(&member));
}

SqlStatus RemoveMember(CatalogChange& change, const RoleDescriptor& role, Oid member_oid,
                       bool only_admin) {
  RoleDescriptor member = *change.snapshot()->FindRoleByOid(member_oid);
  const auto found = std::ranges::find(member.member_of, role.oid, &catalog::RoleMembership::role);
  if (found == member.member_of.end()) {
    change.context().Warn("01000", "role " + InQuotes(member.name) + " is not a member of role " +
                                       InQuotes(role.name));
    return {};
  }
  found->admin = false;
  if (!only_admin) member.member_of.erase(found);
  return change.Stored(change.ddl().Put(&member));
}

SqlStatus ChangeMembers(CatalogChange& change, const RoleDescriptor& role,
                        const std::vector<parser::RoleRef>& members, bool add, bool admin,
                        Oid grantor) {
  if (members.empty()) return {};
  SQL_ASSIGN_OR_RETURN(const std::vector<Oid> oids,
                       change.FindRoles(members, /*allow_public=*/false));
  SQL_RETURN_IF_ERROR(RequireAdminOf(change, role));
  for (const Oid member : oids) {
    SQL_RETURN_IF_ERROR(add ? AddMember(change, role, member, grantor, admin)
                            : RemoveMember(change, role, member, admin));
  }
  return {};
}

// ---- who may change a role

SqlStatus CheckMayCreateRole(CatalogChange& change, const parser::RoleStmt& stmt) {
  if (change.access().superuser()) return {};
  if (stmt.superuser.value_or(false)) return {"42501", "must be superuser to create superusers"};
  if (stmt.replication.value_or(false))
    return {"42501", "must be superuser to create replication users"};
  if (stmt.bypass_rls.value_or(false))
    return {"42501", "must be superuser to create bypassrls users"};
  if (change.HasAttribute(&RoleDescriptor::create_role)) return {};
  return {"42501", "permission denied to create role"};
}

SqlStatus CheckMayAlterRole(CatalogChange& change, const parser::RoleStmt& stmt,
                            const RoleDescriptor& role) {
  if (change.access().superuser()) return {};
  if (role.superuser || stmt.superuser) {
    return {"42501", "must be superuser to alter superuser roles or change superuser attribute"};
  }
  if (role.replication || stmt.replication) {
    return {"42501",
            "must be superuser to alter replication roles or change replication attribute"};
  }
  if (stmt.bypass_rls) return {"42501", "must be superuser to change bypassrls attribute"};
  if (change.HasAttribute(&RoleDescriptor::create_role)) return {};
  // Anybody may change their own password. ADMIN OPTION counts only for GRANT and REVOKE.
  const bool attributes = stmt.login || stmt.create_db || stmt.create_role || stmt.inherit ||
                          stmt.connection_limit || stmt.valid_until;
  const bool own = role.oid == change.access().role();
  const bool password = stmt.password || stmt.password_null;
  if (own && password && !attributes && stmt.members.empty()) return {};
  return {"42501", "permission denied"};
}

SqlStatus RenameRole(CatalogChange& change, RoleDescriptor role, const std::string& name) {
  if (role.oid == change.context().session_role())
    return {"0A000", "session user cannot be renamed"};
  if (role.oid == change.access().role()) return {"0A000", "current user cannot be renamed"};
  SQL_RETURN_IF_ERROR(RequireFreeRoleName(change, name));
  if (role.superuser && !change.access().superuser()) {
    return {"42501", "must be superuser to rename superusers"};
  }
  if (!change.HasAttribute(&RoleDescriptor::create_role))
    return {"42501", "permission denied to rename role"};
  role.name = name;
  return change.Stored(change.ddl().Put(&role));
}

SqlStatus DropRole(CatalogChange& change, const RoleDescriptor& role) {
  if (role.oid == change.access().role()) return {"55006", "current user cannot be dropped"};
  if (role.oid == change.context().session_role())
    return {"55006", "session user cannot be dropped"};
  if (role.superuser && !change.access().superuser()) {
    return {"42501", "must be superuser to drop superusers"};
  }
  if (role.oid < catalog::kFirstUserOid) {
    return {"2BP01",
            "cannot drop role " + role.name + " because it is required by the database system"};
  }
  SQL_RETURN_IF_ERROR(RequireNoDependents(change, role));
  const catalog::SnapshotPtr before = change.snapshot();
  for (const auto& [oid, stored] : before->roles()) {
    RoleDescriptor member = *stored;
    if (std::erase_if(member.member_of, [&](const auto& m) { return m.role == role.oid; }) > 0) {
      SQL_RETURN_IF_ERROR(change.Stored(change.ddl().Put(&member)));
    }
  }
  return change.Stored(change.ddl().Remove(&role));
}

}  // namespace

// Each statement relies on the current role, which may be demoted meanwhile.

SqlStatus CreateRole(CatalogChange& change, const parser::RoleStmt& stmt) {
  const Oid self = change.access().role();
  SQL_RETURN_IF_ERROR(change.RelyOnRole(self));
  SQL_RETURN_IF_ERROR(CheckMayCreateRole(change, stmt));
  SQL_RETURN_IF_ERROR(RequireFreeRoleName(change, stmt.role.name));
  RoleDescriptor role;
  role.name = stmt.role.name;
  role.can_login = stmt.user;
  SQL_RETURN_IF_ERROR(ApplyAttributes(change, stmt, &role));
  SQL_RETURN_IF_ERROR(change.Stored(change.ddl().Put(&role)));
  for (const parser::RoleRef& name : stmt.in_roles) {
    SQL_ASSIGN_OR_RETURN(const catalog::RolePtr group, change.FindRole(name));
    SQL_RETURN_IF_ERROR(ChangeMembers(change, *group, {stmt.role}, true, false, self));
  }
  SQL_RETURN_IF_ERROR(ChangeMembers(change, role, stmt.admins, true, true, self));
  return ChangeMembers(change, role, stmt.members, true, false, self);
}

SqlStatus AlterRole(CatalogChange& change, const parser::RoleStmt& stmt) {
  const Oid self = change.access().role();
  SQL_RETURN_IF_ERROR(change.RelyOnRole(self));
  SQL_ASSIGN_OR_RETURN(const catalog::RolePtr old, change.FindRole(stmt.role));
  SQL_RETURN_IF_ERROR(RefuseReservedName(old->name, "Cannot alter reserved roles."));
  if (!stmt.new_name.empty()) return RenameRole(change, *old, stmt.new_name);
  SQL_RETURN_IF_ERROR(CheckMayAlterRole(change, stmt, *old));
  RoleDescriptor role = *old;
  SQL_RETURN_IF_ERROR(ApplyAttributes(change, stmt, &role));
  if (role != *old) {
    SQL_RETURN_IF_ERROR(change.Stored(change.ddl().Put(&role)));
  } else if (stmt.members.empty()) {
    SQL_RETURN_IF_ERROR(change.Stored(change.ddl().LockToChange(&role)));
  }
  return ChangeMembers(change, role, stmt.members, !stmt.drop_members, false, self);
}

SqlStatus DropRoles(CatalogChange& change, const parser::RoleListStmt& stmt) {
  SQL_RETURN_IF_ERROR(change.RelyOnRole(change.access().role()));
  if (!change.HasAttribute(&RoleDescriptor::create_role))
    return {"42501", "permission denied to drop role"};
  for (const parser::RoleRef& name : stmt.roles) {
    if (name.kind != parser::RoleRef::Kind::kName) {
      return {"22023", "cannot use special role specifier in DROP ROLE"};
    }
    const SqlResult<catalog::RolePtr> role = change.FindRole(name);
    if (role.ok()) {
      SQL_RETURN_IF_ERROR(DropRole(change, **role));
    } else if (stmt.if_exists) {
      change.context().Notice("00000", role.status().message() + ", skipping");
    } else {
      return role.status();
    }
  }
  return {};
}

SqlStatus GrantRoles(CatalogChange& change, const parser::GrantRoleStmt& stmt) {
  Oid grantor = change.access().role();
  SQL_RETURN_IF_ERROR(change.RelyOnRole(grantor));
  if (stmt.grantor) {
    SQL_ASSIGN_OR_RETURN(const catalog::RolePtr named, change.FindRole(*stmt.grantor));
    if (stmt.grant && named->oid != grantor && !change.access().superuser()) {
      return {"42501", "must be superuser to set grantor"};
    }
    grantor = named->oid;
  }
  for (const std::string& name : stmt.roles) {
    SQL_ASSIGN_OR_RETURN(const catalog::RolePtr role,
                         change.FindRole({parser::RoleRef::Kind::kName, name}));
    SQL_RETURN_IF_ERROR(
        ChangeMembers(change, *role, stmt.members, stmt.grant, stmt.admin_option, grantor));
  }
  return {};
}

}  // namespace borealis::session
