// The views of information_schema that describe roles and grants.
#include <set>
#include <tuple>

#include "common/sql/system/acl_text.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/pg_catalog/information.h"

namespace borealis::catalog {
namespace {

// Adds a row for each privilege of `mask` that an enabled role granted or received, and calls
// `describe` to name the object in it. The views named role_* leave out grants to PUBLIC.
void AddGrants(RowMaker& rows, const std::vector<AclItem>& acl, Oid owner, uint32_t mask,
               const std::function<void(uint32_t privilege)>& describe) {
  const bool with_public = !rows.table_name().starts_with("role_");
  std::set<std::tuple<Oid, Oid, size_t, bool>> seen;
  for (const AclItem& item : acl) {
    if (!(item.grantee == 0 ? with_public : rows.ActsAs(item.grantee)) &&
        !rows.ActsAs(item.grantor)) {
      continue;
    }
    const bool owns =
        item.grantee != 0 && RoleAccess(rows.catalog(), item.grantee).HasPrivilegesOf(owner);
    for (size_t bit = 0; bit < sql::PrivilegeNames().size(); ++bit) {
      const uint32_t privilege = 1U << bit;
      const bool grantable = owns || (item.grant_options & privilege) != 0;
      if ((item.privileges & mask & privilege) == 0 ||
          !seen.emplace(item.grantor, item.grantee, bit, grantable).second) {
        continue;
      }
      rows.Add().Str("grantor", rows.RoleName(item.grantor)).YesNo("is_grantable", grantable);
      rows.Str("grantee", item.grantee == 0 ? "PUBLIC" : rows.RoleName(item.grantee));
      rows.Str("privilege_type", sql::PrivilegeNames()[bit].name);
      describe(privilege);
    }
  }
}

// Serves the privileges on tables and on columns.
void TablePrivileges(RowMaker& rows) {
  ForEachTable(rows, "", "table_name", [&rows](const TableDescriptor& table) {
    if (table.is_virtual || !IsStandardTable(rows, table)) return;
    const auto acl = table.acl.value_or(BuiltinAcl(AclKind::kRelation, table.owner));
    if (!rows.Has("column_name")) {
      AddGrants(rows, acl, table.owner, AllPrivileges(AclKind::kRelation), [&](uint32_t privilege) {
        rows.Named("table", table.schema, table.name);
        rows.YesNo("with_hierarchy", privilege == kSelectPrivilege);
      });
      return;
    }
    for (const ColumnDescriptor& column : VisibleColumns(table)) {
      std::vector<AclItem> both = acl;
      if (column.acl) both.insert(both.end(), column.acl->begin(), column.acl->end());
      AddGrants(rows, both, table.owner, AllPrivileges(AclKind::kColumn), [&](uint32_t) {
        rows.Named("table", table.schema, table.name).Str("column_name", column.name);
      });
    }
  });
}

void UsagePrivileges(RowMaker& rows) {
  const auto add = [&rows](const auto& object, AclKind kind, std::string_view noun) {
    AddGrants(rows, object.acl.value_or(BuiltinAcl(kind, object.owner)), object.owner,
              kUsagePrivilege, [&](uint32_t) {
                rows.Named("object", object.schema, object.name).Str("object_type", noun);
              });
  };
  for (const auto& [oid, type] : rows.catalog().types()) {
    if (type->kind == TypeKind::kDomain) add(*type, AclKind::kType, "DOMAIN");
  }
  for (const auto& [id, sequence] : rows.catalog().sequences()) {
    // PostgreSQL does not list an owner's implicit privilege here.
    if (sequence->acl) add(*sequence, AclKind::kSequence, "SEQUENCE");
  }
}

void UdtPrivileges(RowMaker& rows) {
  for (const auto& entry : rows.catalog().tables()) {
    const TableDescriptor& table = *entry.second;
    const Acl acl = table.kind == RelationKind::kComposite ? table.acl : Acl();
    AddGrants(rows, acl.value_or(BuiltinAcl(AclKind::kType, table.owner)), table.owner,
              kUsagePrivilege, [&](uint32_t) {
                rows.Named("udt", table.schema, table.name).Str("privilege_type", "TYPE USAGE");
              });
  }
}

void EnabledRoles(RowMaker& rows) {
  for (const auto& [oid, role] : rows.catalog().roles()) {
    if (rows.ActsAs(oid)) rows.Add().Str("role_name", role->name);
  }
}

// Serves applicable_roles and administrable_role_authorizations.
void ApplicableRoles(RowMaker& rows) {
  const bool all = rows.table_name() == "applicable_roles";
  for (const auto& [oid, role] : rows.catalog().roles()) {
    if (!rows.ActsAs(oid)) continue;
    std::vector<RoleMembership> memberships = role->member_of;
    if (oid == rows.catalog().database().owner) memberships.push_back({kDatabaseOwnerRoleOid});
    for (const RoleMembership& membership : memberships) {
      if (!all && !membership.admin) continue;
      rows.Add().Str("grantee", role->name).Str("role_name", rows.RoleName(membership.role));
      rows.YesNo("is_grantable", membership.admin);
    }
  }
}

}  // namespace

std::vector<VirtualSource> InformationPrivilegeSources() {
  return {
      {"table_privileges", TablePrivileges, {"table_name"}},
      {"role_table_grants", TablePrivileges, {"table_name"}},
      {"column_privileges", TablePrivileges, {"table_name"}},
      {"role_column_grants", TablePrivileges, {"table_name"}},
      {"usage_privileges", UsagePrivileges},
      {"role_usage_grants", UsagePrivileges},
      {"udt_privileges", UdtPrivileges},
      {"role_udt_grants", UdtPrivileges},
      {"enabled_roles", EnabledRoles},
      {"applicable_roles", ApplicableRoles},
      {"administrable_role_authorizations", ApplicableRoles},
  };
}

}  // namespace borealis::catalog
