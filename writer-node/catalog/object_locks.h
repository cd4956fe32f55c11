// Takes the locks across writers with which one DDL statement waits for others:
// docs/design/catalog.md, "DDL against DDL".
//
// Every call does nothing in a transaction that does not wait for locks. A call that finds that the
// statement has gone by an outdated catalog fails so that CatalogChangedDuringLock() holds; the
// statement must then run again, and keeps its locks.
#pragma once

#include <functional>
#include <map>

#include "writer-node/catalog/catalog.h"

namespace borealis::catalog {

// One for each statement. Borrows both.
class ObjectLocks {
 public:
  ObjectLocks(Catalog* catalog, txn::Txn* txn) : catalog_(catalog), txn_(txn) {}

  // Takes a table lock, as LockForChange() does.
  Status LockRelation(TableId relation, wire::LockKind mode, IndexId rows = IndexId());
  // Does the same with the lock of the catalog row that has this key.
  Status LockRow(ByteView key, wire::LockKind mode);

  using Differs = std::function<bool(const CatalogSnapshot& before, const CatalogSnapshot& now)>;
  // Takes ACCESS SHARE on the row, and on the relation unless that is none. This may come late in a
  // statement, which therefore runs again only if `differs` holds for the two catalogs.
  Status Pin(ByteView key, TableId relation, const Differs& differs);

  // Returns whether this statement has locked it in that mode or a stronger one.
  bool Holds(TableId lock, wire::LockKind mode) const;
  // Does what Txn::RollbackTo() does, which releases locks.
  void RollbackTo(txn::Savepoint savepoint);

 private:
  Status MovePastEarlierHolders();

  Catalog* const catalog_;
  txn::Txn* const txn_;
  std::map<TableId, wire::LockKinds> excluded_;  // by lock: the modes that it keeps out
};

}  // namespace borealis::catalog
