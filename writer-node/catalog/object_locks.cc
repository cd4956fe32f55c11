#include "writer-node/catalog/object_locks.h"

#include "common/locks/client.h"
#include "writer-node/catalog/lock_for_change.h"
#include "writer-node/txn/lock_ids.h"

namespace borealis::catalog {

bool ObjectLocks::Holds(TableId lock, wire::LockKind mode) const {
  const auto held = excluded_.find(lock);
  return held != excluded_.end() && (wire::ConflictingKinds(mode) & ~held->second) == 0;
}

void ObjectLocks::RollbackTo(txn::Savepoint savepoint) {
  txn_->RollbackTo(savepoint);
  excluded_.clear();
}

Status ObjectLocks::MovePastEarlierHolders() {
  const Version looked_at = txn_->snapshot();
  ASSIGN_OR_RETURN(const SnapshotPtr before, catalog_->At(looked_at));
  if (!txn_->AdvanceSnapshot()) return Status::Ok();
  ASSIGN_OR_RETURN(const SnapshotPtr now, catalog_->At(txn_->snapshot()));
  return now == before ? Status::Ok() : txn_->StaleStatement();
}

Status ObjectLocks::LockRelation(TableId relation, wire::LockKind mode, IndexId rows) {
  if (!txn_->waits() || Holds(relation, mode)) return Status::Ok();
  RETURN_IF_ERROR(LockForChange(catalog_, txn_, relation, mode, rows));
  excluded_[relation] |= wire::ConflictingKinds(mode);
  return Status::Ok();
}

Status ObjectLocks::LockRow(ByteView key, wire::LockKind mode) {
  const TableId lock = txn::NameLockId(key);
  if (!txn_->waits() || Holds(lock, mode)) return Status::Ok();
  RETURN_IF_ERROR(txn_->EnsureSnapshot().status());
  RETURN_IF_ERROR(txn_->LockTable(lock, mode));
  excluded_[lock] |= wire::ConflictingKinds(mode);
  return MovePastEarlierHolders();
}

Status ObjectLocks::Pin(ByteView key, TableId relation, const Differs& differs) {
  constexpr wire::LockKind kMode = wire::LockKind::kAccessShare;
  const TableId lock = txn::NameLockId(key);
  if (!txn_->waits() || Holds(lock, kMode)) return Status::Ok();
  ASSIGN_OR_RETURN(const Version looked_at, txn_->EnsureSnapshot());
  if (relation) RETURN_IF_ERROR(txn_->LockTable(relation, kMode));
  RETURN_IF_ERROR(txn_->LockTable(lock, kMode));
  excluded_[lock] |= wire::ConflictingKinds(kMode);
  // No grant names a later version than this one.
  const Version granted = txn_->storage()->lock_client()->leader_version();
  if (granted <= looked_at) return Status::Ok();
  ASSIGN_OR_RETURN(const SnapshotPtr before, catalog_->At(looked_at));
  ASSIGN_OR_RETURN(const SnapshotPtr now, catalog_->At(granted));
  return now != before && differs(*before, *now) ? MovePastEarlierHolders() : Status::Ok();
}

}  // namespace borealis::catalog
