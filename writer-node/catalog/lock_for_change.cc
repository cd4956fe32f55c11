#include "writer-node/catalog/lock_for_change.h"

#include "writer-node/catalog/encoding.h"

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
  if (!txn->AdvanceSnapshot()) {
    if (mode < wire::LockKind::kShareUpdateExclusive) return Status::Ok();
    RETURN_IF_ERROR(RequireUnchangedSinceSnapshot(txn, TableKey(relation)));
    return RequireUnchangedSinceSnapshot(txn, SequenceKey(relation));
  }
  ASSIGN_OR_RETURN(const SnapshotPtr now, catalog->At(txn->snapshot()));
  return now == before ? Status::Ok() : txn->StaleStatement();
}

Status RequireUnchangedSinceSnapshot(txn::Txn* txn, ByteView key) {
  if (!txn->has_snapshot() || txn->TableLockVersion() <= txn->snapshot()) return Status::Ok();
  ASSIGN_OR_RETURN(const auto before, txn->GetAt(txn->snapshot(), key));
  ASSIGN_OR_RETURN(const auto now, txn->GetAt(txn->TableLockVersion(), key));
  if (before == now) return Status::Ok();
  return {Code::kConflict, "The definition has changed since the transaction's snapshot."};
}

bool CatalogChangedDuringLock(const txn::Txn& txn) {
  return txn.failure() == txn::FailureKind::kStaleStatement && !txn.conflict();
}

}  // namespace borealis::catalog
