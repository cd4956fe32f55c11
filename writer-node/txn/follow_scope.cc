#include "writer-node/txn/follow_scope.h"

#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {

bool Txn::MayFollowRows() const {
  return waits() && options_.isolation == Isolation::kReadCommitted && has_snapshot() &&
         !reads_past();
}

FollowScope::FollowScope(Txn* txn)
    : txn_(*txn),
      enabled_(txn->MayFollowRows()),
      was_following_(txn->scopes_.following),
      snapshot_(txn->snapshot_),
      outer_snapshot_(txn->outer_snapshot_) {
  if (!enabled_) return;
  if (!outer_snapshot_) txn_.outer_snapshot_ = snapshot_;  // keeps its versions readable
  txn_.scopes_.following = true;
  txn_.AdvanceSnapshot();
}

FollowScope::~FollowScope() {
  if (!enabled_) return;
  txn_.scopes_.following = was_following_;
  txn_.outer_snapshot_ = outer_snapshot_;
  if (txn_.active() && txn_.snapshot_ != snapshot_) txn_.MoveSnapshot(snapshot_);
}

Result<std::optional<Bytes>> Txn::GetAt(Version version, ByteView key) {
  const KeyAccess own = buffer_->Find(key);
  RETURN_IF_ERROR(buffer_->status());
  if (!own.written()) return manager_->reader_->Get(version, key);
  return own.op == wire::Op::kPut ? std::optional<Bytes>(own.value) : std::nullopt;
}

bool Txn::HasWritten(ByteView key) const {
  return buffer_->Find(key).written();
}

}  // namespace borealis::txn
