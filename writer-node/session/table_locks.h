// The table locks that queries and DML take by themselves.
#pragma once

#include "writer-node/session/statement_context.h"

namespace borealis::session {

// Locks the relations of a query, and finds out whether it was bound to what they are now.
class RelationLocker {
 public:
  // The query is bound against `bound_to`, the catalog at `bound_at` or later. Unless `may_renew`,
  // the transaction has to stay at that version, where its rows and definitions agree; it cannot
  // commit a change to a table that has been altered since. All pointers are borrowed.
  RelationLocker(txn::Txn* txn, catalog::Catalog* catalog, const catalog::CatalogSnapshot* bound_to,
                 Version bound_at, bool may_renew)
      : txn_(txn),
        catalog_(catalog),
        bound_to_(bound_to),
        bound_at_(bound_at),
        may_renew_(may_renew) {}

  // Fails if a lock was not granted, or if the query is outdated. Once it has, it always does.
  sql::SqlStatus Lock(const binder::RelationLocks& locks);
  binder::LockRelations Hook() {
    return [this](const binder::RelationLocks& locks) { return Lock(locks); };
  }
  bool failed() const { return !status_.ok(); }
  // Returns whether the query has to be bound again, at Txn::TableLockVersion() or later.
  bool outdated() const { return outdated_; }

 private:
  sql::SqlStatus LockAndCompare(const binder::RelationLocks& locks);

  txn::Txn* const txn_;
  catalog::Catalog* const catalog_;
  const catalog::CatalogSnapshot* const bound_to_;
  const Version bound_at_;
  const bool may_renew_;
  sql::SqlStatus status_;
  bool outdated_ = false;
};

// Returns the hook for a query that is part of a utility statement. If the catalog has changed
// before a lock was granted, it fails so that catalog::CatalogChangedDuringLock() holds, and the
// whole statement starts again.
binder::LockRelations LockForUtility(StatementContext* context);

// Waits until the releases of this turn of the loop are on their way to the leader. A client that
// hears of a transaction's end first could find its rows still locked on another writer.
void SendLockReleases(const Services& services);

// Gives the transaction the session's lock_timeout and deadlock_timeout.
void SetLockTimeouts(const Settings& settings, txn::Txn* txn);

}  // namespace borealis::session
