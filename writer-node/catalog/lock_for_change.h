// Locks a relation whose descriptor a statement is about to change.
#pragma once

#include "writer-node/catalog/catalog.h"

namespace borealis::catalog {

// Takes the lock as Txn::LockTable does, and moves the statement's snapshot past its earlier
// holders. Fails if the catalog is another one there: the statement must then run again.
Status LockForChange(Catalog* catalog, txn::Txn* txn, TableId relation, wire::LockKind mode,
                     IndexId rows);

// Returns whether the transaction's last failure was that one. Each such turn ends with one more
// lock held, so a statement that keeps running again comes to an end.
bool CatalogChangedDuringLock(const txn::Txn& txn);

// Fails with kConflict if a descriptor's row has changed between a snapshot that cannot move and
// the lock on it. A change that seems to change nothing would otherwise be lost without an error.
Status RequireUnchangedSinceSnapshot(txn::Txn* txn, ByteView key);

}  // namespace borealis::catalog
