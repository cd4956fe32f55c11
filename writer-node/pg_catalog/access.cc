// Roles, databases and schemas, with their settings and privileges.
#include "writer-node/catalog/system_objects.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

constexpr Oid kDefaultTablespaceOid = 1663;
constexpr Oid kGlobalTablespaceOid = 1664;
constexpr std::string_view kHiddenPassword = "********";

// Fails the read unless the user may see password verifiers.
bool RequireSelect(RowMaker& rows, const std::string& kind) {
  const Oid relation = FindVirtualTable("pg_catalog", rows.table_name())->oid;
  if (rows.IsSuperuser() || rows.Holds(sql::ObjectClass::kRelation, relation, "r", -1)) return true;
  rows.Fail(PermissionDenied(kind, rows.table_name()));
  return false;
}

std::vector<NamedValue> SettingsIn(const RoleDescriptor& role, Oid database) {
  std::vector<NamedValue> settings;
  for (const RoleSetting& setting : role.settings) {
    if (setting.database == database) settings.push_back({setting.name, setting.value});
  }
  return settings;
}

// Serves pg_authid and pg_roles.
void PgRoles(RowMaker& rows) {
  const bool secret = rows.table_name() == "pg_authid";
  if (secret && !RequireSelect(rows, "table")) return;
  for (const auto& [oid, role] : rows.catalog().roles()) {
    if (rows.Skips("oid", oid) || rows.Skips("rolname", role->name)) continue;
    rows.Add().Int("oid", oid).Str("rolname", role->name).Bool("rolsuper", role->superuser);
    rows.Bool("rolinherit", role->inherit).Bool("rolcreaterole", role->create_role);
    rows.Bool("rolcreatedb", role->create_db).Bool("rolcanlogin", role->can_login);
    rows.Bool("rolreplication", role->replication).Bool("rolbypassrls", role->bypass_rls);
    rows.Int("rolconnlimit", role->connection_limit).Int("rolvaliduntil", role->valid_until);
    rows.NonEmpty("rolpassword", secret ? std::string_view(role->scram_verifier) : kHiddenPassword);
    if (!secret) rows.Options("rolconfig", SettingsIn(*role, 0));
  }
}

// Serves pg_shadow and pg_user.
void PgUser(RowMaker& rows) {
  const bool secret = rows.table_name() == "pg_shadow";
  if (secret && !RequireSelect(rows, "view")) return;
  for (const auto& [oid, role] : rows.catalog().roles()) {
    if (!role->can_login || rows.Skips("usename", role->name)) continue;
    rows.Add().Str("usename", role->name).Int("usesysid", oid).Bool("usesuper", role->superuser);
    rows.Bool("usecreatedb", role->create_db).Bool("userepl", role->replication);
    rows.Bool("usebypassrls", role->bypass_rls).Int("valuntil", role->valid_until);
    rows.NonEmpty("passwd", secret ? std::string_view(role->scram_verifier) : kHiddenPassword);
    rows.Options("useconfig", SettingsIn(*role, 0));
  }
}

void PgGroup(RowMaker& rows) {
  std::map<Oid, std::vector<sql::Datum>> members;
  for (const auto& [oid, role] : rows.catalog().roles()) {
    for (const RoleMembership& membership : role->member_of) {
      members[membership.role].push_back(sql::Datum::Int(oid));
    }
  }
  for (const auto& [oid, role] : rows.catalog().roles()) {
    if (role->can_login) continue;
    rows.Add().Str("groname", role->name).Int("grosysid", oid);
    rows.Set("grolist", sql::Datum::Array(sql::oid::kOid, members[oid]));
  }
}

void PgAuthMembers(RowMaker& rows) {
  for (const auto& [oid, role] : rows.catalog().roles()) {
    for (const RoleMembership& membership : role->member_of) {
      rows.Add().Int("roleid", membership.role).Int("member", oid);
      rows.Int("grantor", membership.grantor).Bool("admin_option", membership.admin);
    }
  }
}

void PgDbRoleSetting(RowMaker& rows) {
  const auto add = [&rows](Oid database, Oid role, const std::vector<NamedValue>& settings) {
    if (settings.empty()) return;
    rows.Add().Int("setdatabase", database).Int("setrole", role).Options("setconfig", settings);
  };
  for (const auto& [oid, database] : rows.catalog().databases()) add(oid, 0, database->settings);
  for (const auto& [role_oid, role] : rows.catalog().roles()) {
    if (role->settings.empty()) continue;
    add(0, role_oid, SettingsIn(*role, 0));
    for (const auto& [oid, database] : rows.catalog().databases()) {
      add(oid, role_oid, SettingsIn(*role, oid));
    }
  }
}

void PgDatabase(RowMaker& rows) {
  constexpr int kUtf8Encoding = 6;
  for (const auto& [oid, database] : rows.catalog().databases()) {
    rows.Add().Int("oid", oid).Str("datname", database->name).Int("datdba", database->owner);
    rows.Int("encoding", kUtf8Encoding).Int("dattablespace", kDefaultTablespaceOid);
    rows.Char("datlocprovider", database->icu_locale.empty() ? 'c' : 'i');
    rows.Str("datcollate", database->collate).Str("datctype", database->ctype);
    rows.NonEmpty("daticulocale", database->icu_locale).Privileges("datacl", database->acl);
    rows.Bool("datistemplate", database->is_template);
    rows.Bool("datallowconn", database->allow_connections);
    rows.Int("datconnlimit", database->connection_limit);
  }
}

void PgNamespace(RowMaker& rows) {
  for (const auto& [oid, schema] : rows.catalog().schemas()) {
    if (rows.Skips("oid", oid) || rows.Skips("nspname", schema.name)) continue;
    rows.Add().Int("oid", oid).Str("nspname", schema.name).Int("nspowner", schema.owner);
    rows.Privileges("nspacl", schema.acl);
  }
}

void PgDefaultAcl(RowMaker& rows) {
  for (const DefaultAcl& entry : rows.catalog().database().default_acls) {
    rows.Add().Int("oid", entry.oid).Int("defaclrole", entry.role);
    rows.Int("defaclnamespace", entry.schema).Char("defaclobjtype", entry.kind);
    rows.Privileges("defaclacl", entry.acl);
  }
}

// Lists the privileges that system objects start with, so that pg_dump writes only the changes.
void PgInitPrivs(RowMaker& rows) {
  const DatabaseDescriptor& database = rows.catalog().database();
  for (const TablePtr& table : VirtualTables()) {
    if (!ChangedSystemAcl(database, SystemRelation(*table))) continue;
    rows.Add()
        .Int("objoid", table->oid)
        .Int("classoid", static_cast<Oid>(sql::ObjectClass::kRelation));
    rows.Char("privtype", 'i').Privileges("initprivs", InitialSystemAcl(SystemRelation(*table)));
  }
  for (const Oid oid : {kPgCatalogSchemaOid, kInformationSchemaOid}) {
    const SchemaDescriptor* schema = rows.catalog().FindSchemaByOid(oid);
    if (schema == nullptr || !schema->acl) continue;
    rows.Add().Int("objoid", oid).Int("classoid", static_cast<Oid>(sql::ObjectClass::kSchema));
    const bool closed = ChangedSystemAcl(database, SystemSchema(*schema)).has_value();
    rows.Char("privtype", 'i')
        .Privileges("initprivs", closed ? InitialSystemAcl(SystemSchema(*schema)) : schema->acl);
  }
}

void PgTablespace(RowMaker& rows) {
  rows.Add().Int("oid", kDefaultTablespaceOid).Str("spcname", "pg_default");
  rows.Int("spcowner", kBootstrapRoleOid);
  rows.Add().Int("oid", kGlobalTablespaceOid).Str("spcname", "pg_global");
  rows.Int("spcowner", kBootstrapRoleOid);
}

}  // namespace

std::vector<VirtualSource> AccessSources() {
  return {
      {"pg_authid", PgRoles, {"oid", "rolname"}},
      {"pg_roles", PgRoles, {"oid", "rolname"}},
      {"pg_shadow", PgUser, {"usename"}},
      {"pg_user", PgUser, {"usename"}},
      {"pg_group", PgGroup},
      {"pg_auth_members", PgAuthMembers},
      {"pg_db_role_setting", PgDbRoleSetting},
      {"pg_database", PgDatabase},
      {"pg_namespace", PgNamespace, {"oid", "nspname"}},
      {"pg_default_acl", PgDefaultAcl},
      {"pg_init_privs", PgInitPrivs},
      {"pg_tablespace", PgTablespace},
  };
}

}  // namespace borealis::catalog
