// Lets a transaction read at a version that another transaction has chosen.
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {

Status Txn::UseSnapshot(Version version, bool ageless) {
  if (had_snapshot() || reads_past() || options_.isolation == Isolation::kReadCommitted) {
    return InvalidArgument("only a transaction's first and lasting snapshot can be chosen");
  }
  snapshot_ = version;
  snapshot_ageless_ = ageless;
  snapshot_state_ = SnapshotState::kStrong;
  // It is no statement's own, so none is run again under a newer one.
  snapshot_statement_ = UINT64_MAX;
  held_snapshot_ = snapshot_;
  held_since_.reset();
  buffer_->ResolvePending(snapshot_);
  return Status::Ok();
}

}  // namespace borealis::txn
