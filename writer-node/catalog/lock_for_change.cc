#include "writer-node/catalog/lock_for_change.h"

namespace borealis::catalog {

Status LockForChange(Catalog* catalog, txn::Txn* txn, TableId relation, wire::LockKind mode,
                     IndexId rows) {
  ASSIGN_OR_RETURN(const Version version, txn->EnsureSnapshot());
  ASSIGN_OR_RETURN(const SnapshotPtr before, catalog->At(version));
  // Nobody else can see what this transaction has created.
  bool committed = false;
  for (const auto& [oid, database] : before->databases()) {
    const SnapshotPtr view = before->ForDatabase(oid);
    committed = view->FindTable(relation) != nullptr || view->FindSequence(relation) != nullptr;
    if (committed) break;
  }
  if (!committed) return Status::Ok();
  RETURN_IF_ERROR(txn->LockTable(relation, mode, txn::WaitPolicy::kWait, rows));
  if (!txn->AdvanceSnapshot()) return Status::Ok();
  ASSIGN_OR_RETURN(const SnapshotPtr now, catalog->At(txn->snapshot()));
  return now == before ? Status::Ok() : txn->StaleStatement();
}

bool CatalogChangedDuringLock(const txn::Txn& txn) {
  return txn.failure() == txn::FailureKind::kStaleStatement && !txn.conflict();
}

}  // namespace borealis::catalog
