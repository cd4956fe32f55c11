#include "writer-node/executor/reached_tables.h"

#include "writer-node/catalog/definition_fence.h"

namespace borealis::executor {
namespace {

// A migration may have come and gone since the snapshot, so that the lock needed no wait. The
// commit would fail on it, and a statement that can be planned again need not let that happen.
SqlResult<bool> ChangedBeforeLock(ExecState* state, const catalog::TableDescriptor& table) {
  txn::Txn& txn = state->txn();
  if (!txn.waits() || txn.options().isolation != txn::Isolation::kReadCommitted ||
      !txn.InRestartScope() || !txn.owns_snapshot() || txn.TableLockVersion() <= txn.snapshot()) {
    return false;
  }
  const Result<catalog::SnapshotPtr> before = state->context.catalog->At(txn.snapshot());
  if (!before.ok()) return state->TxnError(before.status());
  const Result<catalog::SnapshotPtr> now = state->context.catalog->At(txn.TableLockVersion());
  if (!now.ok()) return state->TxnError(now.status());
  if (*before == *now) return false;
  const catalog::TablePtr was = (*before)->ForDatabase(table.database)->FindTable(table.id);
  const catalog::TablePtr is = (*now)->ForDatabase(table.database)->FindTable(table.id);
  return was != is && (was == nullptr || is == nullptr || !(*was == *is));
}

}  // namespace

// The definition is certified from the transaction's present snapshot on. Where that can move while
// the statement runs, it may be newer than the catalog that the plan was checked against.
SqlResult<const catalog::CatalogSnapshot*> ReachTableOrRenew(ExecState* state,
                                                             const catalog::TableDescriptor& table,
                                                             wire::LockKind mode, bool may_change) {
  constexpr const catalog::CatalogSnapshot* kCurrent = nullptr;
  txn::Txn& txn = state->txn();
  SQL_RETURN_IF_ERROR(state->TxnError(txn.LockReachedTable(table.id, mode)));
  SQL_ASSIGN_OR_RETURN(const bool changed, ChangedBeforeLock(state, table));
  if (changed) return DefinitionHasChanged(state, table);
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
  // A scan that reads xmin has a copy of the descriptor, with one more column.
  const catalog::TableDescriptor& planned = table.columns.back().id == sql::kStampColumn
                                                ? *state->context.snapshot->FindTable(table.id)
                                                : table;
  if (now != nullptr && (now.get() == &planned || *now == planned)) return kCurrent;
  std::vector<catalog::SnapshotPtr>& kept = state->newer_catalogs;
  if (kept.empty() || kept.back() != catalog) kept.push_back(std::move(catalog));
  return kept.back().get();
}

SqlStatus DefinitionHasChanged(ExecState* state, const catalog::TableDescriptor& table) {
  state->plan_outdated = true;
  if (state->resumes)
    return {"40001", "the definition of table \"" + table.name + "\" has changed"};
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
