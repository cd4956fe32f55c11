#include "writer-node/txn/nested_statement.h"

#include <algorithm>
#include <utility>

#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {

NestedStatement::NestedStatement(Txn* txn, bool keeps_snapshot)
    : txn_(*txn),
      keeps_snapshot_(keeps_snapshot),
      snapshot_(txn->snapshot_),
      outer_snapshot_(txn->outer_snapshot_),
      snapshot_state_(txn->snapshot_state_),
      owns_snapshot_(txn->snapshot_statement_ == txn->statement_),
      skipped_changed_(txn->skipped_changed_),
      keep_snapshot_(std::exchange(txn->keep_snapshot_, keeps_snapshot ? 1 : 0)),
      statement_start_(txn->statement_start_),
      reads_(std::exchange(txn->statement_reads_, {})),
      fetched_(std::exchange(txn->statement_fetched_, {})),
      earlier_reads_(std::exchange(txn->reads_, {})),
      earlier_fetched_(std::exchange(txn->fetched_, {})) {
  if (txn_.has_snapshot() && !outer_snapshot_) txn_.outer_snapshot_ = snapshot_;
  // A snapshot that is there already is not the inner statement's own, which therefore cannot renew
  // it.
  ++txn_.statement_;
  ++txn_.nested_;
}

NestedStatement::~NestedStatement() {
  --txn_.nested_;
  txn_.keep_snapshot_ = keep_snapshot_;
  txn_.outer_snapshot_ = outer_snapshot_;
  if (!txn_.active()) return;
  // The inner reads become part of the outer statement's, so that they go if that runs again.
  txn_.EndStatementReads();
  reads_.AddAll(std::exchange(txn_.reads_, std::move(earlier_reads_)), txn_.options_.reads_max);
  fetched_.AddAll(std::exchange(txn_.fetched_, std::move(earlier_fetched_)),
                  txn_.options_.reads_max);
  txn_.statement_reads_ = std::move(reads_);
  txn_.statement_fetched_ = std::move(fetched_);
  txn_.statement_start_ = std::min(statement_start_, txn_.SetSavepoint());
  txn_.skipped_changed_ = skipped_changed_;
  ++txn_.statement_;
  const bool outer_has_one = snapshot_state_ >= SnapshotState::kLocal;
  if (owns_snapshot_ && outer_has_one) txn_.snapshot_statement_ = txn_.statement_;
  if (txn_.options_.isolation != Isolation::kReadCommitted || (keeps_snapshot_ && !outer_has_one))
    return;
  if (!outer_has_one) {
    txn_.EndSnapshot();
    return;
  }
  txn_.snapshot_state_ = snapshot_state_;
  if (txn_.snapshot_ == snapshot_) return;
  txn_.snapshot_ = snapshot_;
  txn_.outer_snapshot_ =
      outer_snapshot_ ? outer_snapshot_ : snapshot_;  // keeps its versions readable
}

// In read committed a statement must see every commit that was acknowledged before it began, which
// costs a round trip. One that reads no stored row could notice such a commit only in the catalog.
// If its tables were all locked before the last real snapshot, no DDL that conflicts with these
// locks has committed since. Other changes, such as GRANT, take effect when the applied stream
// brings them, and at the latest with the client's next statement. If a lock was lost, the commit
// fails on the table's definition, which is certified against the reused snapshot.
bool Txn::MayReuseSnapshot() const {
  return snapshot_state_ == SnapshotState::kEnded && nested_ > 0 && !locked_since_snapshot_ &&
         options_.isolation == Isolation::kReadCommitted && !reads_past();
}

void Txn::ReuseSnapshot() {
  if (!MayReuseSnapshot()) return;
  const Version local = manager_->LocalVersion();
  snapshot_state_ = SnapshotState::kStrong;
  MoveSnapshot(std::max({snapshot_, LockVersion(), local}));
  buffer_->ResolvePending(snapshot_);
}

// The transaction's own writes hide whatever a snapshot would show. Outside a scope, a read also
// has to wait for the locks that are queued.
Status Txn::EnsureSnapshotFor(std::span<const Bytes> keys) {
  const auto is_own = [this](const Bytes& key) { return buffer_->Find(key).written(); };
  if (MayReuseSnapshot() && InRestartScope() && std::ranges::all_of(keys, is_own))
    return buffer_->status();
  if (shortcut_ == Shortcut::kLockedRows) return EnsureSnapshotToLock(keys, AccessKind::kShare);
  if (shortcut_ == Shortcut::kOwnRows && std::ranges::all_of(keys, is_own)) {
    read_own_rows_ = true;
    return buffer_->status();
  }
  return EnsureSnapshot().status();
}

}  // namespace borealis::txn
