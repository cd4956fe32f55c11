#include "writer-node/session/table_commands.h"

#include <algorithm>

#include "writer-node/catalog/analyzer.h"
#include "writer-node/session/access/catalog_change.h"

namespace borealis::session {
namespace {

using sql::SqlResult;
using sql::SqlStatus;

constexpr int kAccessShareMode = 1, kRowExclusiveMode = 3;

// Returns null for a relation that is no table, view or materialized view.
SqlResult<catalog::TablePtr> FindNamedTable(StatementContext& context,
                                            const catalog::SnapshotPtr& snapshot,
                                            const parser::RelationName& relation) {
  parser::QualifiedName name{relation.catalog, relation.schema, relation.name};
  std::erase(name, "");
  SQL_ASSIGN_OR_RETURN(const CatalogObject object,
                       CatalogChange(context, snapshot).FindRelation(name));
  if (object.name() != relation.name || object.acl_kind() != catalog::AclKind::kRelation) {
    return catalog::TablePtr();
  }
  return snapshot->FindTableByOid(object.oid());
}

SqlStatus CheckVacuumOption(const parser::Option& option, bool vacuum) {
  if (option.name == "verbose" || option.name == "skip_locked") return {};
  for (const std::string_view known : {"analyze", "freeze", "full", "disable_page_skipping",
                                       "index_cleanup", "process_toast", "truncate", "parallel"}) {
    if (vacuum && option.name == known) return {};
  }
  return {"42601", std::string("unrecognized ") + (vacuum ? "VACUUM" : "ANALYZE") + " option " +
                       InQuotes(option.name)};
}

bool MayMaintain(const catalog::CatalogSnapshot& snapshot, const catalog::RoleAccess& access,
                 const catalog::TableDescriptor& table) {
  return access.Owns(table.owner) || access.HasPrivilegesOf(snapshot.database().owner);
}

// Returns the tables that the statement is for, and warns of those that it has to skip.
SqlResult<std::vector<catalog::TablePtr>> TablesToMaintain(StatementContext& context,
                                                           const catalog::SnapshotPtr& snapshot,
                                                           const parser::VacuumStmt& stmt) {
  const catalog::RoleAccess access(*snapshot, context.current_role());
  std::vector<catalog::TablePtr> tables;
  if (stmt.tables.empty()) {
    for (const auto& [id, table] : snapshot->tables()) {
      if (!table->has_storage() || table->persistence == catalog::Persistence::kTemporary) continue;
      if (MayMaintain(*snapshot, access, *table)) tables.push_back(table);
    }
  }
  const char* const verb = stmt.vacuum ? "vacuum" : "analyze";
  for (size_t i = 0; i < stmt.tables.size(); ++i) {
    SQL_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                         FindNamedTable(context, snapshot, stmt.tables[i]));
    const std::string skipping = "skipping " + InQuotes(stmt.tables[i].name) + " --- ";
    if (table == nullptr || !table->has_storage()) {
      context.Warn("01000", skipping + "cannot " + verb + " non-tables or special system tables");
      continue;
    }
    for (const std::string& column : stmt.columns[i]) {
      if (table->FindColumn(column) != nullptr) continue;
      return SqlStatus("42703", "column " + InQuotes(column) + " of relation " +
                                    InQuotes(table->name) + " does not exist");
    }
    if (!MayMaintain(*snapshot, access, *table)) {
      context.Warn("01000", skipping + "only table or database owner can " + verb + " it");
    } else if (!table->is_virtual) {
      tables.push_back(table);
    }
  }
  return tables;
}

}  // namespace

// The modes up to ROW EXCLUSIVE block no reader and no writer; they only keep the definition from
// changing. The snapshot does that for a transaction that reads, and certification for one that
// writes.
SqlStatus ExecuteLock(StatementContext& context, const parser::LockStmt& stmt) {
  context.txn()->BeginStatement();
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, context.ExactCatalog());
  const catalog::RoleAccess access(*snapshot, context.current_role());
  uint32_t sufficient =
      catalog::kUpdatePrivilege | catalog::kDeletePrivilege | catalog::kTruncatePrivilege;
  if (stmt.mode == kAccessShareMode) sufficient = catalog::kSelectPrivilege;
  if (stmt.mode == kRowExclusiveMode) sufficient |= catalog::kInsertPrivilege;
  for (const parser::RelationName& name : stmt.tables) {
    SQL_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindNamedTable(context, snapshot, name));
    if (table == nullptr || table->kind == catalog::RelationKind::kMaterializedView) {
      return {"42809", "cannot lock relation " + InQuotes(name.name)};
    }
    if ((access.On(*table) & sufficient) == 0) {
      return catalog::PermissionDenied(catalog::RelationKindName(table->kind), table->name);
    }
    if (table->is_virtual || context.block().read_only()) continue;
    SQL_RETURN_IF_BASE_ERROR(catalog::Catalog::UseTable(context.txn(), *table));
  }
  if (stmt.mode <= kRowExclusiveMode) return {};
  constexpr const char* kModes[] = {"SHARE UPDATE EXCLUSIVE", "SHARE", "SHARE ROW EXCLUSIVE",
                                    "EXCLUSIVE", "ACCESS EXCLUSIVE"};
  return sql::FeatureNotSupported(std::string("LOCK TABLE in ") +
                                  kModes[stmt.mode - kRowExclusiveMode - 1] + " mode")
      .WithHint("Use pg_advisory_xact_lock(), which waits across all writers.");
}

// The members remove old versions by themselves, so VACUUM has nothing to do.
SqlStatus ExecuteVacuum(StatementContext& context, const parser::VacuumStmt& stmt) {
  for (const parser::Option& option : stmt.options)
    SQL_RETURN_IF_ERROR(CheckVacuumOption(option, stmt.vacuum));
  if (stmt.vacuum && context.block().state() == TransactionBlock::State::kBlock) {
    return {"25001", "VACUUM cannot run inside a transaction block"};
  }
  context.txn()->BeginStatement();
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, context.ExactCatalog());
  SQL_ASSIGN_OR_RETURN(const std::vector<catalog::TablePtr> tables,
                       TablesToMaintain(context, snapshot, stmt));
  const bool analyze =
      !stmt.vacuum || std::ranges::any_of(stmt.options, [](const parser::Option& option) {
        return option.name == "analyze" &&
               ParseSettingBool(option.value.value_or("on")).value_or(true);
      });
  // Statistics are stored by the transaction, which a read-only one cannot do.
  if (!analyze || context.block().read_only()) return {};
  const auto check_cancel = [&context] {
    return context.functions().CheckCancel().ok() ? Status::Ok()
                                                  : Cancelled("ANALYZE was cancelled");
  };
  context.block().set_has_ddl();
  for (const catalog::TablePtr& table : tables) {
    const Status status = catalog::AnalyzeTable(context.txn(), *table, check_cancel);
    SQL_RETURN_IF_ERROR(executor::FromTxn(status, *context.txn(), snapshot.get()));
  }
  return {};
}

}  // namespace borealis::session
