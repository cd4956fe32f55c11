// Why a fence ends every writer that goes by a former definition.
//
// Such a writer's snapshot is older than the new definition, and so older than the fence. What it
// has read with that snapshot as base depends on what it knew:
//
// - It is optimistic: the descriptor's row, which the new definition has overwritten already.
// - It knew no write-only index, or is of release 0.2: the definition's marker
//   (common/locks/certified.h). The fence deletes that, unless the write-only index is gone.
// - It knew a write-only index: the fence keys of all schema versions after its own. The fence
//   deletes that of the new version.
//
// Writers of the last kind leave out the definition's marker, so that the fence does not end those
// who know the new version. They miss no other change by that: whoever else deletes the marker also
// deletes that of a strong lock or that of a change without a lock, and they read those instead.
#include "writer-node/catalog/definition_fence.h"

#include <algorithm>

#include "common/locks/certified.h"
#include "writer-node/txn/lock_ids.h"

namespace borealis::catalog {
namespace {

// Markers differ in their last byte. Those of locks are numbered like the modes.
Bytes MarkerWithNumber(TableId table, uint8_t number) {
  Bytes key = locks::DefinitionMarker(table, /*unlocked=*/false);
  key.back() = static_cast<char>(number);
  return key;
}

Bytes FencePrefix(TableId table) {
  return MarkerWithNumber(table, 'f');
}

Bytes FenceKey(TableId table, uint32_t schema_version) {
  Bytes key = FencePrefix(table);
  PutU32BE(&key, schema_version);
  return key;
}

// Is held by those who have read the definition's marker without a lock that writers take.
TableId MarkerReadersLock(TableId table) {
  return txn::NameLockId(locks::DefinitionMarker(table, /*unlocked=*/false));
}

bool HasWriteOnlyIndex(const TableDescriptor& table) {
  return std::ranges::count(table.secondary, IndexState::kWriteOnly, &IndexDescriptor::state) > 0;
}

Status UseDefinitionBesideBuild(txn::Txn* txn, const TableDescriptor& table, bool may_change) {
  RETURN_IF_ERROR(
      txn->GuardRange(MarkerWithNumber(table.id, static_cast<uint8_t>(wire::LockKind::kTableShare)),
                      locks::DefinitionMarker(table.id, /*unlocked=*/false)));
  RETURN_IF_ERROR(txn->AddRead(locks::DefinitionMarker(table.id, /*unlocked=*/true)));
  if (!may_change) return Status::Ok();
  return txn->GuardRange(FenceKey(table.id, table.schema_version + 1),
                         wire::PrefixEnd(FencePrefix(table.id)));
}

}  // namespace

// A serializable transaction that waits for locks reads markers too. As in PostgreSQL, a change
// under SHARE UPDATE EXCLUSIVE, such as GRANT or ATTACH PARTITION, is no dependency for it.
Status UseDefinition(txn::Txn* txn, const TableDescriptor& table, bool may_change) {
  if (table.is_virtual) return Status::Ok();
  const bool read_committed = txn->options().isolation == txn::Isolation::kReadCommitted;
  if (!txn->waits() || (read_committed && !may_change)) {
    return txn->UseDefinition(table.id, may_change);
  }
  if (HasWriteOnlyIndex(table)) return UseDefinitionBesideBuild(txn, table, may_change);
  if (!may_change) {
    RETURN_IF_ERROR(txn->LockTable(MarkerReadersLock(table.id), wire::LockKind::kAccessShare));
  }
  return txn->AddRead(locks::DefinitionMarker(table.id, /*unlocked=*/false));
}

Status AwaitDefinitionUsers(txn::Txn* txn, TableId table, wire::LockKind mode) {
  RETURN_IF_ERROR(txn->WaitForLockers(table, mode));
  return txn->WaitForLockers(MarkerReadersLock(table), wire::LockKind::kAccessExclusive);
}

Status FenceDefinitions(txn::Txn* txn, const TableDescriptor& table, uint32_t schema_version) {
  constexpr wire::AccessKind kUnchecked = wire::AccessKind::kWriteUnchecked;
  if (HasWriteOnlyIndex(table)) {
    RETURN_IF_ERROR(txn->Delete(locks::DefinitionMarker(table.id, /*unlocked=*/false), kUnchecked));
  }
  return txn->Delete(FenceKey(table.id, schema_version), kUnchecked);
}

}  // namespace borealis::catalog
