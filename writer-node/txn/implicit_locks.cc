// Keeps the writer's lock table small beside a transaction that locks millions of rows.
//
// Past TxnOptions::explicit_locks_max a transaction gives up each new entry of the lock table at
// once. The lock lives on as the access in its write buffer, which can spill. Before another
// transaction asks for a key, it looks into those buffers and enters such a lock on its holder's
// behalf, as InnoDB converts implicit locks. It then waits, and finds deadlocks, in the usual way.
#include <algorithm>

#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {

bool Txn::HoldsImplicitly(ByteView key, AccessKind mode) const {
  return std::ranges::count(manager_->implicit_holders_, this) > 0 &&
         buffer_->Find(key).base_of(mode) != KeyAccess::kNoBase;
}

// Requires that the lock was granted without a wait, so that nobody is queued behind it.
void Txn::MakeLockImplicit(ByteView key, AccessKind mode) {
  if (LockTable::HeldKeys(*owner_) <= options_.explicit_locks_max) return;
  manager_->locks_.Release(owner_.get(), key, mode);
  std::vector<Txn*>& holders = manager_->implicit_holders_;
  if (std::ranges::find(holders, this) == holders.end()) holders.push_back(this);
}

void Txn::MakeOthersLocksExplicit(ByteView key) {
  for (Txn* holder : manager_->implicit_holders_) {
    if (holder == this) continue;
    env::PauseOtherLoops();
    const KeyAccess access = holder->buffer_->Find(key);
    for (const AccessKind mode : {AccessKind::kKeyShare, AccessKind::kShare,
                                  AccessKind::kNoKeyUpdate, AccessKind::kUpdate}) {
      if (access.base_of(mode) == KeyAccess::kNoBase) continue;
      manager_->locks_.GrantImplicit(holder->owner_.get(), key, mode);
    }
  }
}

}  // namespace borealis::txn
