// Lets a statement run inside another one of the same transaction, as those of functions do.
#pragma once

#include "writer-node/txn/txn.h"

namespace borealis::txn {

// While it lives, BeginStatement() starts an inner statement. Afterwards the outer one goes on at
// its own snapshot, and RestartStatement() undoes it together with all that ran inside it.
//
// What an inner statement read at a newer snapshot is certified against that snapshot, as if it
// were the next statement of the transaction.
class NestedStatement {
 public:
  // With `keeps_snapshot`, the inner statements read at the outer one's snapshot in read committed
  // too.
  NestedStatement(Txn* txn, bool keeps_snapshot);
  ~NestedStatement();
  NestedStatement(const NestedStatement&) = delete;
  NestedStatement& operator=(const NestedStatement&) = delete;

 private:
  Txn& txn_;
  const bool keeps_snapshot_;
  // The state of the outer statement.
  const Version snapshot_;
  const Version outer_snapshot_;
  const SnapshotState snapshot_state_;
  const bool owns_snapshot_;
  const bool skipped_changed_;
  const int keep_snapshot_;
  const size_t statement_start_;
  ReadSet reads_;
  ReadSet fetched_;
  // What the transaction had read before the outer statement.
  ReadSet earlier_reads_;
  ReadSet earlier_fetched_;
};

}  // namespace borealis::txn
