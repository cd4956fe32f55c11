// Statements in read committed that need no round for their snapshot (docs/design/reads.md).
//
// A statement that writes by key runs at the local version and notes each stored key that it reads.
// A grant says that its key has not changed since that version, or makes the statement run again at
// a newer one. So once all these keys are locked, the statement has read what a strong snapshot
// would have shown. If a lock was lost, or granted by a deposed leader, the commit fails.
//
// That is too late for a statement that returns rows. It asks for a round while its lock request is
// under way, and stands only if the noted keys have the same values at the round's version.
//
// Any read that is not noted here goes through EnsureSnapshot(), which ends the shortcut.
#include <algorithm>
#include <utility>

#include "writer-node/txn/local_tables.h"
#include "writer-node/txn/locker.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {

bool Txn::MayTakeShortcut() const {
  return !has_snapshot() && waits() && options_.isolation == Isolation::kReadCommitted &&
         options_.consistency == ReadConsistency::kStrong && keep_snapshot_ == 0 && !reads_past() &&
         system_writes_ == 0 && locker_->CanProveReads();
}

// The catalog needs no round either: DDL does not return before all writers know its version
// (TxnManager::AwaitWriters).
Version Txn::ShortcutVersion() const {
  return std::max({manager_->storage_->local_version(), options_.min_version, snapshot_,
                   locker_->catalog_version()});
}

Status Txn::EnsureSnapshotToLock(std::span<const Bytes> keys, AccessKind proof) {
  if (!has_snapshot()) RETURN_IF_ERROR(TakeSnapshot());
  for (const Bytes& key : keys) {
    if (buffer_->Find(key).written() || manager_->local_tables().Holds(key)) continue;
    // Keys are noted twice when one read calls another.
    if (unproven_.empty() || unproven_.back().first != key) unproven_.emplace_back(key, proof);
    if (confirms_) unproven_.back().second = std::max(unproven_.back().second, proof);
  }
  return buffer_->status();
}

// Only whether a key exists is read, and KEY SHARE protects that.
Result<std::vector<bool>> Txn::ExistToLock(const std::vector<Bytes>& keys) {
  if (shortcut_ != Shortcut::kLockedRows) return Exist(keys, ReadRecord::kByCaller);
  RETURN_IF_ERROR(EnsureSnapshotToLock(keys, AccessKind::kKeyShare));
  shortcut_ = Shortcut::kNone;
  Result<std::vector<bool>> found = Exist(keys, ReadRecord::kByCaller);
  shortcut_ = Shortcut::kLockedRows;
  return found;
}

// The value only tells which row to lock besides, so an outdated one cannot break a constraint.
Result<std::vector<std::optional<Bytes>>> Txn::GetEntriesToLock(const std::vector<Bytes>& keys) {
  if (shortcut_ != Shortcut::kLockedRows) return MultiGet(keys, ReadRecord::kByCaller);
  RETURN_IF_ERROR(EnsureSnapshotToLock(keys, AccessKind::kKeyShare));
  shortcut_ = Shortcut::kNone;
  Result<std::vector<std::optional<Bytes>>> values = MultiGet(keys, ReadRecord::kByCaller);
  shortcut_ = Shortcut::kLockedRows;
  return values;
}

Status Txn::TakeConfirmingRound() {
  if (!confirms_ || shortcut_ != Shortcut::kLockedRows || confirming_version_) return Status::Ok();
  const env::LockedSection locked;
  ASSIGN_OR_RETURN(confirming_version_, manager_->storage_->ReadIndex(options_.quorum_wait));
  return Status::Ok();
}

// Moves the snapshot as well, so that the session checks the plan against the catalog there.
Result<bool> Txn::ConfirmReads() {
  if (confirming_version_ <= snapshot_) return true;
  std::vector<Bytes> keys;
  keys.reserve(unproven_.size());
  for (const auto& [key, proof] : unproven_) keys.push_back(key);
  if (!keys.empty()) {
    ASSIGN_OR_RETURN(const auto read, manager_->reader_->MultiGet(snapshot_, keys));
    ASSIGN_OR_RETURN(const auto now, manager_->reader_->MultiGet(confirming_version_, keys));
    if (read.size() < keys.size() || now.size() < keys.size()) return false;
    for (size_t i = 0; i < keys.size(); ++i) {
      const bool only_exists = unproven_[i].second == AccessKind::kKeyShare;
      if (only_exists ? read[i].has_value() != now[i].has_value() : read[i] != now[i]) return false;
    }
  }
  MoveSnapshot(confirming_version_);
  return true;
}

Result<bool> Txn::EndShortcut(IndexId followed) {
  if (shortcut_ == Shortcut::kOwnRows && !read_own_rows_) shortcut_ = Shortcut::kNone;
  if (shortcut_ == Shortcut::kNone) return snapshot_state_ != SnapshotState::kLocal;
  Status taken = has_snapshot() ? Status::Ok() : TakeSnapshot();
  if (taken.ok()) taken = TakeConfirmingRound();
  shortcut_ = Shortcut::kNone;
  RETURN_IF_ERROR(taken);
  if (confirms_) {
    ASSIGN_OR_RETURN(const bool confirmed, ConfirmReads());
    if (confirmed) snapshot_state_ = SnapshotState::kStrong;
    return confirmed;
  }
  const bool proven = std::ranges::all_of(unproven_, [&](const auto& read) {
    const auto& [key, proof] = read;
    if (!WaitsFor(key)) return false;
    return (proof == AccessKind::kShare && wire::ParseKeyPrefix(key)->index == followed) ||
           locker_->HoldsRow(key, static_cast<wire::LockKind>(proof));
  });
  if (proven) snapshot_state_ = SnapshotState::kStrong;
  return snapshot_is_strong();
}

}  // namespace borealis::txn
