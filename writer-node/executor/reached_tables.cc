#include "writer-node/executor/reached_tables.h"

#include "writer-node/catalog/definition_fence.h"

namespace borealis::executor {

// The definition is certified from the transaction's present snapshot on. Where that can move while
// the statement runs, it may be newer than the catalog that the plan was checked against.
SqlResult<const catalog::CatalogSnapshot*> ReachTableOrRenew(ExecState* state,
                                                             const catalog::TableDescriptor& table,
                                                             wire::LockKind mode, bool may_change) {
  constexpr const catalog::CatalogSnapshot* kCurrent = nullptr;
  txn::Txn& txn = state->txn();
  SQL_RETURN_IF_ERROR(state->TxnError(txn.LockReachedTable(table.id, mode)));
  const bool moves = !txn.InRestartScope() && txn.MayFollowRows();
  if (moves && txn.TableLockVersion() > txn.snapshot()) txn.AdvanceSnapshot();
  SQL_RETURN_IF_ERROR(state->TxnError(catalog::UseDefinition(&txn, table, may_change)));
  // Whatever changes the rows that a partition may hold changes its definition. Only a snapshot
  // tells, so a statement that writes to one always looks.
  if (!moves && mode != wire::LockKind::kRowExclusive) return kCurrent;
  const Result<catalog::SnapshotPtr> all = state->context.catalog->ForTxn(&txn);
  if (!all.ok()) return state->TxnError(all.status());
  catalog::SnapshotPtr catalog = (*all)->ForDatabase(table.database);
  // A new version may be all that differs: after a sibling's ATTACH, or a new key that references
  // it.
  const catalog::TablePtr now = catalog->FindTable(table.id);
  if (now != nullptr && (now.get() == &table || *now == table)) return kCurrent;
  std::vector<catalog::SnapshotPtr>& kept = state->newer_catalogs;
  if (kept.empty() || kept.back() != catalog) kept.push_back(std::move(catalog));
  return kept.back().get();
}

SqlStatus DefinitionHasChanged(ExecState* state, const catalog::TableDescriptor& table) {
  state->plan_outdated = true;
  return state->TxnError(state->txn().StaleStatement())
      .WithDetail("The definition of table \"" + table.name + "\" has changed.");
}

SqlStatus ReachTable(ExecState* state, const catalog::TableDescriptor& table, wire::LockKind mode,
                     bool may_change) {
  SQL_ASSIGN_OR_RETURN(const catalog::CatalogSnapshot* const newer,
                       ReachTableOrRenew(state, table, mode, may_change));
  return newer == nullptr ? SqlStatus() : DefinitionHasChanged(state, table);
}

}  // namespace borealis::executor
