#include "writer-node/catalog/system_objects.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/sql/aggregates.h"
#include "common/sql/extensions/extension_types.h"
#include "common/sql/functions.h"

namespace borealis::catalog {
namespace {

// PostgreSQL grants PUBLIC nothing on these. The tables hold password verifiers, samples of other
// roles' data, or the server's configuration.
constexpr std::string_view kClosedToPublic[] = {"pg_catalog.pg_authid",
                                                "pg_catalog.pg_config",
                                                "pg_catalog.pg_file_settings",
                                                "pg_catalog.pg_hba_file_rules",
                                                "pg_catalog.pg_ident_file_mappings",
                                                "pg_catalog.pg_largeobject",
                                                "pg_catalog.pg_replication_origin_status",
                                                "pg_catalog.pg_shadow",
                                                "pg_catalog.pg_statistic",
                                                "pg_catalog.pg_statistic_ext_data",
                                                "pg_catalog.pg_user_mapping",
                                                "pg_stat_reset",
                                                "pg_stat_reset_single_table_counters",
                                                "pg_stat_statements_reset"};
constexpr std::string_view kForStatisticsRole[] = {"pg_catalog.pg_backend_memory_contexts",
                                                   "pg_catalog.pg_shmem_allocations"};

bool IsCodeOfExtension(std::string_view name) {
  const std::string_view extension = sql::ExtensionOfFunction(name);
  return !extension.empty() && extension != "borealis";
}

}  // namespace

SystemObject SystemFunction(std::string_view name, const std::vector<Oid>& args) {
  return {SystemObject::Kind::kFunction, std::string(name), args};
}

std::optional<SystemObject> SystemFunction(Oid oid) {
  if (const sql::Function* function = sql::FindFunction(oid))
    return SystemFunction(function->name, function->args);
  for (const sql::Aggregate& aggregate : sql::AllAggregates()) {
    if (aggregate.oid == oid) return SystemFunction(aggregate.name, aggregate.args);
  }
  return std::nullopt;
}

std::vector<SystemObject> SystemFunctions() {
  std::vector<SystemObject> all;
  for (const sql::Function& function : sql::AllFunctions()) {
    if (!IsCodeOfExtension(function.name))
      all.push_back(SystemFunction(function.name, function.args));
  }
  for (const sql::Aggregate& aggregate : sql::AllAggregates())
    all.push_back(SystemFunction(aggregate.name, aggregate.args));
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

SystemObject SystemLanguage(Oid oid) {
  if (oid == kInternalLanguageOid) return {SystemObject::Kind::kLanguage, "internal"};
  return {SystemObject::Kind::kLanguage, oid == kSqlLanguageOid ? "sql" : "plpgsql"};
}

SystemObject SystemRelation(const TableDescriptor& table, std::string_view column) {
  return {SystemObject::Kind::kRelation, table.schema + "." + table.name, {}, std::string(column)};
}

SystemObject SystemSchema(const SchemaDescriptor& schema) {
  return {SystemObject::Kind::kSchema, schema.name};
}

AclKind AclKindOf(const SystemObject& object) {
  switch (object.kind) {
    case SystemObject::Kind::kFunction:
      return AclKind::kFunction;
    case SystemObject::Kind::kLanguage:
      return AclKind::kType;  // which has the same privileges
    case SystemObject::Kind::kSchema:
      return AclKind::kSchema;
    case SystemObject::Kind::kRelation:
      break;
  }
  return object.column.empty() ? AclKind::kRelation : AclKind::kColumn;
}

std::vector<AclItem> InitialSystemAcl(const SystemObject& object) {
  constexpr Oid kOwner = kBootstrapRoleOid;
  const AclKind kind = AclKindOf(object);
  std::vector<AclItem> acl = BuiltinAcl(kind, kOwner);
  if (std::ranges::count(kClosedToPublic, object.name) > 0) {
    std::erase_if(acl, [](const AclItem& item) { return item.grantee == 0; });
  } else if (kind == AclKind::kRelation) {
    const bool statistics = std::ranges::count(kForStatisticsRole, object.name) > 0;
    acl.push_back({statistics ? kReadAllStatsRoleOid : 0, kOwner, kSelectPrivilege, 0});
  } else if (kind == AclKind::kSchema) {
    acl.push_back({0, kOwner, kUsagePrivilege, 0});
  }
  return acl;
}

Acl ChangedSystemAcl(const DatabaseDescriptor& database, const SystemObject& object) {
  const auto found = std::ranges::lower_bound(database.system_acls, object, {}, &SystemAcl::object);
  if (found == database.system_acls.end() || found->object != object) return std::nullopt;
  return found->acl;
}

std::vector<AclItem> SystemAclOf(const DatabaseDescriptor& database, const SystemObject& object) {
  Acl changed = ChangedSystemAcl(database, object);
  return changed ? std::move(*changed) : InitialSystemAcl(object);
}

void SetSystemAcl(const SystemObject& object, std::vector<AclItem> acl,
                  DatabaseDescriptor* database) {
  std::vector<SystemAcl>& entries = database->system_acls;
  auto place = std::ranges::lower_bound(entries, object, {}, &SystemAcl::object);
  if (place != entries.end() && place->object == object) place = entries.erase(place);
  if (!std::ranges::is_permutation(acl, InitialSystemAcl(object)))
    entries.insert(place, {object, std::move(acl)});
}

TableDescriptor WithSystemAcls(const DatabaseDescriptor& database, TableDescriptor table) {
  table.acl = SystemAclOf(database, SystemRelation(table));
  for (ColumnDescriptor& column : table.columns)
    column.acl = ChangedSystemAcl(database, SystemRelation(table, column.name));
  return table;
}

}  // namespace borealis::catalog
