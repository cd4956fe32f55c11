#include "writer-node/session/access/plan_privileges.h"

#include <algorithm>

#include "writer-node/catalog/privileges.h"

namespace borealis::session {
namespace {

bool ColumnsAllow(const catalog::RoleAccess& access, const catalog::TableDescriptor& table,
                  const std::vector<ColumnId>& columns, uint32_t privileges) {
  const auto allows = [&](const catalog::ColumnDescriptor& column) {
    return (access.On(table, column) & privileges) == privileges;
  };
  if (columns.empty()) return std::ranges::any_of(table.columns, allows);
  return std::ranges::all_of(columns, [&](ColumnId id) {
    const catalog::ColumnDescriptor* column = table.FindColumn(id);
    return column != nullptr && allows(*column);
  });
}

// As in PostgreSQL, USAGE on the schema is needed for the relations that the statement itself
// names, and not for those that a view reads.
sql::SqlStatus CheckRequired(const binder::RequiredPrivilege& required,
                             const catalog::CatalogSnapshot& snapshot,
                             const catalog::RoleAccess& access) {
  const auto require_usage = [&](catalog::Oid schema) {
    return required.role == 0 ? access.RequireOnSchema(schema, catalog::kUsagePrivilege)
                              : sql::SqlStatus();
  };
  if (const catalog::TablePtr table = snapshot.FindTableByOid(required.object)) {
    SQL_RETURN_IF_ERROR(require_usage(table->schema_oid));
    const uint32_t missing = required.privileges & ~access.On(*table);
    if (missing == 0 || ColumnsAllow(access, *table, required.columns, missing)) return {};
    return catalog::PermissionDenied(catalog::RelationKindName(table->kind), table->name);
  }
  if (required.privileges == 0 && snapshot.FindSchemaByOid(required.object) != nullptr) {
    return require_usage(required.object);
  }
  const catalog::SequencePtr sequence = snapshot.FindSequenceByOid(required.object);
  if (sequence == nullptr) {
    return {"42P01", "relation with OID " + std::to_string(required.object) + " does not exist"};
  }
  SQL_RETURN_IF_ERROR(require_usage(sequence->schema_oid));
  if ((required.privileges & ~access.On(*sequence)) == 0) return {};
  return catalog::PermissionDenied("sequence", sequence->name);
}

}  // namespace

sql::SqlStatus CheckPlanPrivileges(const planner::Plan& plan,
                                   const catalog::CatalogSnapshot& snapshot, catalog::Oid role) {
  if (plan.privileges.empty()) return {};
  const catalog::RoleAccess current(snapshot, role);
  for (const binder::RequiredPrivilege& required : plan.privileges) {
    if (required.role != 0) {
      SQL_RETURN_IF_ERROR(
          CheckRequired(required, snapshot, catalog::RoleAccess(snapshot, required.role)));
    } else if (!current.superuser()) {
      SQL_RETURN_IF_ERROR(CheckRequired(required, snapshot, current));
    }
  }
  return {};
}

}  // namespace borealis::session
