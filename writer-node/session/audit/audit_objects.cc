#include "writer-node/session/audit/audit_objects.h"

#include <algorithm>
#include <map>

#include "common/sql/io.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/parser/ast_access.h"
#include "writer-node/parser/ast_code.h"

namespace borealis::session {
namespace {

// Only grants count: neither those to PUBLIC, nor what owners and superusers may do anyway.
uint32_t GrantedToAny(const catalog::Acl& acl, const std::vector<catalog::Oid>& roles) {
  uint32_t privileges = 0;
  if (!acl) return privileges;
  for (const catalog::AclItem& item : *acl) {
    if (std::ranges::count(roles, item.grantee) > 0) privileges |= item.privileges;
  }
  return privileges;
}

bool IsWatchedUse(const catalog::TableDescriptor& table, const binder::RequiredPrivilege& use,
                  const std::vector<catalog::Oid>& auditors) {
  uint32_t granted = GrantedToAny(table.acl, auditors);
  for (const ColumnId id : use.columns) {
    const catalog::ColumnDescriptor* column = table.FindColumn(id);
    if (column != nullptr) granted |= GrantedToAny(column->acl, auditors);
  }
  return (granted & use.privileges) != 0;
}

std::string AuditTypeOf(const catalog::TableDescriptor& table) {
  if (table.kind == catalog::RelationKind::kView) return "VIEW";
  return table.kind == catalog::RelationKind::kMaterializedView ? "MATERIALIZED VIEW" : "TABLE";
}

struct NamedTargets {
  std::vector<parser::RelationName> names = {};
  bool created = false;
};

template <typename Stmt>
const Stmt& StatementAs(const parser::Statement& statement) {
  return static_cast<const Stmt&>(statement);
}

NamedTargets SchemaObjectsOf(const parser::Statement& s) {
  using enum parser::StatementKind;
  const parser::StatementKind kind = s.kind;
  if (kind == kCreateTable) return {{StatementAs<parser::CreateTableStmt>(s).table}, true};
  if (kind == kCreateTableAs) return {{StatementAs<parser::CreateTableAsStmt>(s).name}, true};
  if (kind == kCreateView) return {{StatementAs<parser::CreateViewStmt>(s).name}, true};
  if (kind == kCreateSequence) return {{StatementAs<parser::CreateSequenceStmt>(s).name}, true};
  if (kind == kCreateRoutine) return {{StatementAs<parser::CreateRoutineStmt>(s).name}, true};
  if (kind == kCreateEnum) return {{StatementAs<parser::CreateEnumStmt>(s).name}, true};
  if (kind == kCreateIndex) return {{StatementAs<parser::CreateIndexStmt>(s).table}};
  if (kind == kAlterTable) return {{StatementAs<parser::AlterTableStmt>(s).table}};
  if (kind == kAlterSequence) return {{StatementAs<parser::AlterSequenceStmt>(s).name}};
  if (kind == kRename) return {{StatementAs<parser::RenameStmt>(s).table}};
  if (kind == kSetSchema) return {{StatementAs<parser::SetSchemaStmt>(s).name}};
  if (kind == kRefreshView) return {{StatementAs<parser::RefreshViewStmt>(s).name}};
  if (kind == kTruncate) return {StatementAs<parser::TruncateStmt>(s).tables};
  if (kind == kDrop) return {StatementAs<parser::DropStmt>(s).names};
  return {};
}

// Returns "" if the name means nothing yet.
std::string SchemaOfTarget(const parser::RelationName& name, bool created,
                           const catalog::CatalogSnapshot& catalog, const PlanScope& scope) {
  if (!name.schema.empty()) return name.schema;
  if (name.temporary) return "pg_temp";
  if (!created && catalog.RelationExists(scope.temp_schema, name.name)) return "pg_temp";
  for (const std::string& schema : scope.search_path) {
    if (created || catalog.RelationExists(schema, name.name) ||
        catalog.FindType(schema, name.name) != nullptr) {
      return schema;
    }
  }
  return "";
}

}  // namespace

std::string AuditNameOf(const std::string& schema, const std::string& name) {
  return (schema.empty() ? "" : sql::QuoteIdentifier(schema) + ".") + sql::QuoteIdentifier(name);
}

std::vector<RelationUse> RelationsOfPlan(const planner::Plan& plan,
                                         const catalog::CatalogSnapshot& catalog,
                                         catalog::Oid audit_role) {
  std::vector<catalog::Oid> auditors;
  if (audit_role != 0) auditors = catalog::RolesOf(catalog, audit_role, /*inherited=*/true);
  // SELECT FOR UPDATE needs the privilege to update, and only reads.
  const bool may_write = plan.command != planner::CommandKind::kSelect || plan.modifying_ctes;
  std::vector<RelationUse> uses;
  std::map<catalog::Oid, size_t> positions;
  for (const binder::RequiredPrivilege& needed : plan.privileges) {
    const catalog::TablePtr table = catalog.FindTableByOid(needed.object);
    if (table == nullptr) continue;
    const auto position = positions.try_emplace(table->oid, uses.size());
    if (position.second) {
      uses.push_back({.object = {AuditTypeOf(*table), AuditNameOf(table->schema, table->name)},
                      .is_catalog = table->is_virtual});
    }
    RelationUse& use = uses[position.first->second];
    use.writes = use.writes || (may_write && (needed.privileges & ~binder::kNeedsSelect) != 0);
    use.is_watched = use.is_watched || IsWatchedUse(*table, needed, auditors);
  }
  return uses;
}

std::vector<AuditObject> ObjectsOfUtility(const parser::Statement& statement,
                                          const std::string& command,
                                          const catalog::CatalogSnapshot& catalog,
                                          const PlanScope& scope) {
  using enum parser::StatementKind;
  const parser::StatementKind kind = statement.kind;
  if (kind == kCreateRole || kind == kAlterRole) {
    return {{"ROLE", StatementAs<parser::RoleStmt>(statement).role.name}};
  }
  if (kind == kCreateDatabase || kind == kAlterDatabase || kind == kDropDatabase) {
    return {{"DATABASE", StatementAs<parser::DatabaseStmt>(statement).name}};
  }
  if (kind == kCreateSchema) {
    return {{"SCHEMA", StatementAs<parser::CreateSchemaStmt>(statement).name}};
  }
  std::string type = command.substr(command.find(' ') + 1);
  if (kind == kCreateIndex || kind == kTruncate || type == "TABLE AS" || type == command) {
    type = "TABLE";
  }
  const NamedTargets targets = SchemaObjectsOf(statement);
  std::vector<AuditObject> objects;
  for (const parser::RelationName& name : targets.names) {
    const std::string schema =
        type == "SCHEMA" ? "" : SchemaOfTarget(name, targets.created, catalog, scope);
    objects.push_back({type, AuditNameOf(schema, name.name)});
  }
  return objects;
}

}  // namespace borealis::session
