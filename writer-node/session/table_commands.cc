#include "writer-node/session/table_commands.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "writer-node/catalog/analyzer.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/statistics.h"
#include "writer-node/session/access/catalog_change.h"
#include "writer-node/session/table_locks.h"
#include "writer-node/session/usage/session_usage.h"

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
  return access.MayAlter(table.owner) || access.HasPrivilegesOf(snapshot.database().owner);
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
      // Other statements lock a partitioned table before its partitions too.
      if (table->is_partitioned()) tables.push_back(table);
      std::ranges::move(catalog::LeavesOf(*snapshot, table), std::back_inserter(tables));
    }
  }
  return tables;
}

// Returns the catalog once no migration of a named table is under way, since one may pass the name
// to another table. As in PostgreSQL, each lock is given up at once.
SqlResult<catalog::SnapshotPtr> CatalogAfterMigrations(StatementContext& context,
                                                       const parser::VacuumStmt& stmt) {
  txn::Txn* txn = context.txn();
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, context.ExactCatalog());
  const txn::Savepoint unlocked = txn->SetSavepoint();
  for (const parser::RelationName& name : stmt.tables) {
    SQL_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindNamedTable(context, snapshot, name));
    if (table == nullptr || table->is_virtual) continue;
    const Status locked = txn->LockTable(table->id, wire::LockKind::kAccessShare);
    SQL_RETURN_IF_ERROR(executor::FromTxn(locked, *txn, snapshot.get()));
    txn->RollbackTo(unlocked);
  }
  txn->AdvanceSnapshot();
  return context.ExactCatalog();
}

bool HasVacuumOption(const parser::VacuumStmt& stmt, std::string_view name) {
  return std::ranges::any_of(stmt.options, [name](const parser::Option& option) {
    return option.name == name && ParseSettingBool(option.value.value_or("on")) != false;
  });
}

// Warns of a table that is left out, if the statement names it.
void WarnOfSkipped(StatementContext& context, const parser::VacuumStmt& stmt,
                   const catalog::TableDescriptor& table, const char* sqlstate, const char* why) {
  if (std::ranges::count(stmt.tables, table.name, &parser::RelationName::name) == 0) return;
  context.Warn(sqlstate, std::string("skipping ") + (stmt.vacuum ? "vacuum" : "analyze") + " of " +
                             InQuotes(table.name) + " --- " + why);
}

// Locks the table against DDL. Returns false if SKIP_LOCKED leaves it out, or if it is gone by
// then.
SqlResult<bool> LockToMaintain(StatementContext& context, const parser::VacuumStmt& stmt,
                               const catalog::TableDescriptor& table) {
  constexpr const char* kLockNotAvailable = "55P03";
  constexpr const char* kUndefinedTable = "42P01";
  txn::Txn* txn = context.txn();
  if (!txn->waits()) return true;
  const bool skips = HasVacuumOption(stmt, "skip_locked");
  const txn::Savepoint savepoint = txn->SetSavepoint();
  const Status status = txn->LockTable(table.id, wire::LockKind::kShareUpdateExclusive,
                                       skips ? txn::WaitPolicy::kNoWait : txn::WaitPolicy::kWait);
  if (skips && txn->failure() == txn::FailureKind::kLockNotAvailable) {
    WarnOfSkipped(context, stmt, table, kLockNotAvailable, "lock not available");
    txn->RollbackTo(savepoint);
    return false;
  }
  SQL_RETURN_IF_ERROR(executor::FromTxn(status, *txn, nullptr));
  txn->AdvanceSnapshot();
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr now, context.ExactCatalog());
  if (now->FindTable(table.id) != nullptr) return true;
  WarnOfSkipped(context, stmt, table, kUndefinedTable, "relation no longer exists");
  return false;
}

// Stores the statistics of the table as `txn` sees it, which may be newer than `named`.
SqlStatus AnalyzeLocked(StatementContext& context, txn::Txn* txn,
                        const catalog::TableDescriptor& named) {
  SQL_ASSIGN_OR_RETURN_BASE(const catalog::SnapshotPtr now,
                            context.services().catalog->ForTxn(txn));
  const catalog::SnapshotPtr database = now->ForDatabase(named.database);
  const catalog::TablePtr table = database->FindTable(named.id);
  if (table == nullptr || table->is_partitioned()) return {};
  SessionUsage& usage = SessionUsage::Of(context);
  const double rows = catalog::TableStatistics(*database, *table).rows().value_or(0);
  const SessionUsage::ProgressScope progress(
      usage, {.command = catalog::Progress::Command::kAnalyze,
              .relation = table->oid,
              .pages_total = static_cast<int64_t>(rows) / catalog::kAnalyzedPageRows});
  const auto check_cancel = [&] {
    ++progress->pages;
    return context.functions().CheckCancel().ok() ? Status::Ok()
                                                  : Cancelled("ANALYZE was cancelled");
  };
  SQL_RETURN_IF_ERROR(
      executor::FromTxn(catalog::AnalyzeTable(txn, *table, check_cancel), *txn, database.get()));
  usage.transaction()
      ->Of(table->oid)
      .Add({.analyses = 1, .analyzed_at = context.functions().ClockTimestamp()});
  return {};
}

// Does that in a transaction of its own, and returns its version.
SqlResult<Version> AnalyzeAndCommit(StatementContext& context,
                                    const catalog::TableDescriptor& table) {
  txn::TxnOptions options = context.txn()->options();
  options.consistency = txn::ReadConsistency::kStrong;
  const std::unique_ptr<txn::Txn> txn = context.services().txns->Begin(options);
  txn->BeginStatement();
  SQL_RETURN_IF_ERROR(AnalyzeLocked(context, txn.get(), table));
  const Result<txn::CommitResult> committed = txn->Commit();
  SQL_RETURN_IF_ERROR(executor::FromTxn(committed.status(), *txn, nullptr));
  return committed->version;
}

// Holds no table's lock while it waits for that of another.
SqlStatus MaintainOneByOne(StatementContext& context, const parser::VacuumStmt& stmt,
                           const std::vector<catalog::TablePtr>& tables, bool analyze) {
  txn::Txn* txn = context.txn();
  const txn::Savepoint unlocked = txn->SetSavepoint();
  Version last;
  for (const catalog::TablePtr& table : tables) {
    SQL_ASSIGN_OR_RETURN(const bool locked, LockToMaintain(context, stmt, *table));
    if (locked && analyze) {
      SQL_ASSIGN_OR_RETURN(const Version version, AnalyzeAndCommit(context, *table));
      last = std::max(last, version);
    }
    txn->RollbackTo(unlocked);
  }
  if (!last) return {};
  // The next statement is planned for the newest catalog at hand.
  SQL_RETURN_IF_BASE_ERROR(txn->storage()->WaitForLocal(last, txn->options().quorum_wait));
  context.services().txns->AwaitWriters();
  return {};
}

SqlStatus LockOneTable(txn::Txn* txn, const catalog::CatalogSnapshot& snapshot,
                       const catalog::TableDescriptor& table, const parser::LockStmt& stmt) {
  const auto kind =
      static_cast<wire::LockKind>(static_cast<int>(wire::LockKind::kAccessShare) + stmt.mode - 1);
  const Status status = txn->LockTable(
      table.id, kind, stmt.nowait ? txn::WaitPolicy::kNoWait : txn::WaitPolicy::kWait,
      table.has_storage() ? table.primary.id : IndexId());
  SQL_RETURN_IF_ERROR(executor::FromTxn(status, *txn, &snapshot));
  if (!txn->waits()) SQL_RETURN_IF_BASE_ERROR(catalog::Catalog::UseTable(txn, table));
  return {};
}

// Locks a table with those below it, or a view and all that it reads, which its owner must be
// allowed to lock, or with security_invoker the current role.
SqlStatus LockWithSources(StatementContext& context, const catalog::CatalogSnapshot& snapshot,
                          const catalog::TableDescriptor& table, bool only, catalog::Oid role,
                          const parser::LockStmt& stmt, std::set<TableId>* seen) {
  uint32_t sufficient =
      catalog::kUpdatePrivilege | catalog::kDeletePrivilege | catalog::kTruncatePrivilege;
  if (stmt.mode == kAccessShareMode) sufficient = catalog::kSelectPrivilege;
  if (stmt.mode == kRowExclusiveMode) sufficient |= catalog::kInsertPrivilege;
  if ((catalog::RoleAccess(snapshot, role).On(table) & sufficient) == 0) {
    return catalog::PermissionDenied(catalog::RelationKindName(table.kind), table.name);
  }
  if (table.is_virtual || !seen->insert(table.id).second) return {};
  txn::Txn* const txn = context.txn();
  SQL_RETURN_IF_ERROR(LockOneTable(txn, snapshot, table, stmt));
  for (const catalog::TablePtr& below : catalog::DescendantsOf(snapshot, table)) {
    if (!only) SQL_RETURN_IF_ERROR(LockOneTable(txn, snapshot, *below, stmt));
  }
  const bool as_invoker = std::ranges::any_of(table.options, [](const catalog::NamedValue& option) {
    return option.name == "security_invoker" && ParseSettingBool(option.value) == true;
  });
  const catalog::Oid reader = as_invoker ? context.current_role() : table.owner;
  for (const catalog::ViewRelation& relation : table.view.relations) {
    const catalog::TablePtr source = snapshot.FindTableByOid(relation.oid);
    if (source == nullptr || source->kind == catalog::RelationKind::kMaterializedView) continue;
    SQL_RETURN_IF_ERROR(
        LockWithSources(context, snapshot, *source, /*only=*/false, reader, stmt, seen));
  }
  return {};
}

SqlStatus LockNamedTables(StatementContext& context, const parser::LockStmt& stmt) {
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, context.ExactCatalog());
  std::set<TableId> seen;
  for (const parser::RelationName& name : stmt.tables) {
    SQL_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindNamedTable(context, snapshot, name));
    if (table == nullptr || table->kind == catalog::RelationKind::kMaterializedView) {
      return {"42809", "cannot lock relation " + InQuotes(name.name)};
    }
    SQL_RETURN_IF_ERROR(LockWithSources(context, *snapshot, *table, name.only,
                                        context.current_role(), stmt, &seen));
  }
  return {};
}

}  // namespace

// After a wait a name may stand for another table. As in PostgreSQL the statement does not fix the
// snapshot of repeatable read, so the first query sees what the lock's last holder committed.
SqlStatus ExecuteLock(StatementContext& context, const parser::LockStmt& stmt) {
  txn::Txn* txn = context.txn();
  const bool had_snapshot = static_cast<bool>(txn->snapshot());
  txn->BeginStatement();
  SetLockTimeouts(context.settings(), txn);
  const txn::Savepoint savepoint = txn->SetSavepoint();
  SQL_RETURN_IF_ERROR(LockNamedTables(context, stmt));
  while (txn->AdvanceSnapshot()) {
    txn->RestartStatementAt(savepoint);
    SQL_RETURN_IF_ERROR(LockNamedTables(context, stmt));
  }
  if (!had_snapshot) txn->DropSnapshot();
  return {};
}

// The members remove old versions by themselves, so VACUUM has nothing to do.
SqlStatus ExecuteVacuum(StatementContext& context, const parser::VacuumStmt& stmt) {
  for (const parser::Option& option : stmt.options)
    SQL_RETURN_IF_ERROR(CheckVacuumOption(option, stmt.vacuum));
  if (stmt.vacuum && context.block().state() == TransactionBlock::State::kBlock) {
    return {"25001", "VACUUM cannot run inside a transaction block"};
  }
  context.txn()->BeginStatement();
  SetLockTimeouts(context.settings(), context.txn());
  const bool waits = context.txn()->waits() && !HasVacuumOption(stmt, "skip_locked");
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot,
                       waits ? CatalogAfterMigrations(context, stmt) : context.ExactCatalog());
  SQL_ASSIGN_OR_RETURN(const std::vector<catalog::TablePtr> tables,
                       TablesToMaintain(context, snapshot, stmt));
  // Statistics are stored by a transaction, which a read-only one cannot do.
  const bool analyze =
      (!stmt.vacuum || HasVacuumOption(stmt, "analyze")) && !context.block().read_only();
  const bool is_alone = context.txn()->waits() && context.RequireOwnTransaction("ANALYZE").ok();
  if (is_alone || !analyze) {
    return MaintainOneByOne(context, stmt, tables, analyze);
  }
  context.block().set_has_ddl();
  for (const catalog::TablePtr& table : tables) {
    SQL_ASSIGN_OR_RETURN(const bool locked, LockToMaintain(context, stmt, *table));
    if (locked) SQL_RETURN_IF_ERROR(AnalyzeLocked(context, context.txn(), *table));
  }
  return {};
}

}  // namespace borealis::session
