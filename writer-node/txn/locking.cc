// What a transaction does with the locks that all writers share, and with what their grants tell
// of its snapshot: docs/design/row-and-table-locks.md.
#include <algorithm>

#include "common/env/give_way.h"
#include "common/env/loop_lock.h"
#include "writer-node/txn/commit_sharing.h"
#include "writer-node/txn/local_tables.h"
#include "writer-node/txn/locker.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

using wire::LockKind;
using wire::LockOutcome;
using wire::LockPolicy;

bool IsRowKey(ByteView key) {
  return key.size() >= wire::kIndexPrefixBytes && key.size() <= wire::kKeyBytesMax &&
         key[0] == static_cast<char>(wire::Keyspace::kUser);
}

bool HasRead(const ReadSet& reads, const Bytes& key) {
  const auto after = reads.ranges().upper_bound(key);
  return after != reads.ranges().begin() && key < std::prev(after)->second.end;
}

// In read committed a function has a newer snapshot than the statement that calls it. If it locks a
// row first, the grant says nothing of the changes between the two snapshots.
Result<bool> ChangedBeforeItsLock(const WriteBuffer& buffer, buffer_pool::Reader* reader,
                                  ByteView key, Version snapshot) {
  const KeyAccess access = buffer.Find(key);
  const uint64_t locked_at =
      std::min({access.base_of(AccessKind::kShare), access.base_of(AccessKind::kNoKeyUpdate),
                access.base_of(AccessKind::kUpdate)});
  if (locked_at <= snapshot.value() || locked_at >= KeyAccess::kPendingBase) return false;
  ASSIGN_OR_RETURN(const auto before, reader->Get(snapshot, key));
  ASSIGN_OR_RETURN(const auto after, reader->Get(Version(locked_at), key));
  return before != after;
}

}  // namespace

Locker* Txn::locker() {
  if (locker_ != nullptr) return locker_.get();
  locks::Client* const client = manager_->storage_->lock_client();
  if (client != nullptr) locker_ = std::make_unique<Locker>(client, &options_);
  return locker_.get();
}

bool Txn::waits() const {
  return options_.waits && locker_ != nullptr;
}

bool Txn::WaitsFor(ByteView key) const {
  return waits() && IsRowKey(key) && !manager_->local_tables().Holds(key);
}

env::Duration Txn::lock_wait() const {
  return LockTable::Waited(*owner_) + (locker_ != nullptr ? locker_->waited() : env::Duration());
}

bool Txn::waits_for_lock() const {
  return locker_ != nullptr && (locker_->waiting() || locker_->waits_locally());
}

bool Txn::LocksAtLeader(TableId table) const {
  const Bytes rows = wire::MakeKeyPrefix(wire::Keyspace::kUser, table, IndexId(1));
  const env::MayLockSection section;
  return nested_ == 0 && WaitsFor(rows) && !storage()->lock_client()->GrantsRowsOf(table);
}

Status Txn::StaleStatement() {
  conflict_.reset();
  return Fail(FailureKind::kStaleStatement, Code::kConflict, kConcurrentUpdate);
}

// ---- tables

Status Txn::LockTable(TableId table, LockKind mode, WaitPolicy policy, IndexId rows) {
  BOREALIS_CHECK(active_ && !wire::IsRowLock(mode));
  if (locker() == nullptr || locker_->HoldsTable(table, mode)) return Status::Ok();
  const env::LockedSection locked;
  if (!locker_->TryWeakLock(table, mode)) {
    const wire::LockItem item{wire::TableLockKey(table), mode};
    const bool wait = policy == WaitPolicy::kWait;
    ASSIGN_OR_RETURN(const locks::LockAnswer answer,
                     Ask({item}, wait ? LockPolicy::kWait : LockPolicy::kNoWait, Version()));
    if (answer.outcome != LockOutcome::kGranted) {
      conflict_ = ConflictOn(item);
      conflict_->refused = true;
      return Fail(FailureKind::kLockNotAvailable, Code::kResourceExhausted,
                  "could not obtain lock on relation");
    }
  }
  locker_->NoteTable(table, mode, rows, buffer_->position(),
                     std::max(manager_->storage_->local_version(), options_.min_version));
  OnUndo([] {});  // so that a savepoint that is set next comes after the lock
  locked_since_snapshot_ = true;
  return Status::Ok();
}

// Only a change of this one name makes the statement run again, not any change of the catalog.
Result<bool> Txn::LockName(ByteView key) {
  if (!waits()) return true;
  RETURN_IF_ERROR(EnsureSnapshot().status());
  RETURN_IF_ERROR(LockTable(NameLockId(key), LockKind::kShareUpdateExclusive));
  if (LockVersion() <= snapshot_) return true;
  ASSIGN_OR_RETURN(const auto now, manager_->reader_->Get(LockVersion(), key));
  if (!now) return true;
  ASSIGN_OR_RETURN(const auto before, manager_->reader_->Get(snapshot_, key));
  if (before == now) return true;
  if (AdvanceSnapshot()) return StaleStatement();
  return false;
}

Status Txn::WaitForLockers(TableId table, LockKind mode) {
  if (locker() == nullptr) return Status::Ok();
  return Ask({{wire::TableLockKey(table), mode}}, LockPolicy::kAwaitOwners, Version()).status();
}

// A reader whose snapshot is newer than its lock is safe from all DDL that takes locks, and need
// not fail on what that lock admits, such as CREATE INDEX.
Status Txn::UseDefinition(TableId table, bool may_change) {
  if (!waits() || RecordsReads()) {
    Bytes descriptor = wire::MakeKeyPrefix(wire::Keyspace::kSystem, kDescriptorsTable, IndexId(1));
    PutU32BE(&descriptor, table.value());
    return AddRead(descriptor);
  }
  const bool safe = !may_change && options_.isolation == Isolation::kReadCommitted &&
                    locker_->HoldsTable(table, LockKind::kAccessShare) &&
                    (!has_snapshot() || LockVersion() <= snapshot_);
  return AddRead(locks::DefinitionMarker(table, /*unlocked=*/safe));
}

bool Txn::HoldsDdlLock(TableId table) const {
  return locker_ != nullptr && locker_->HoldsDdlLock(table);
}

// The session has locked the tables that the statement names. This is for those that it reaches by
// foreign keys. If it had to wait, the table's definition may have changed.
Status Txn::LockTableOf(ByteView key, LockKind mode) {
  if (options_.session == 0 || !IsRowKey(key) || manager_->local_tables().Holds(key))
    return Status::Ok();
  return LockReachedTable(wire::LockedTable(key), mode);
}

Status Txn::LockReachedTable(TableId table, LockKind mode) {
  if (locker_ == nullptr || locker_->HoldsTable(table, mode)) return Status::Ok();
  const env::Duration waited = locker_->waited();
  RETURN_IF_ERROR(LockTable(table, mode));
  if (waited != locker_->waited() && has_snapshot() && locker_->version() > snapshot_ &&
      InRestartScope() && MayRunAgain()) {
    scopes_.changed.try_emplace(scopes_.newest, ConflictOn({wire::TableLockKey(table), mode}));
  }
  return Status::Ok();
}

// ---- snapshots

bool Txn::MayRunAgain() const {
  return options_.isolation == Isolation::kReadCommitted ||
         (scopes_.auto_commit && snapshot_statement_ == statement_);
}

Version Txn::LockVersion() const {
  return locker_ != nullptr ? locker_->version() : Version();
}

Version Txn::TableLockVersion() const {
  return locker_ != nullptr ? locker_->table_version() : Version();
}

// Requires a snapshot. A version above a strong one is strong, too.
void Txn::MoveSnapshot(Version version) {
  snapshot_ = version;
  snapshot_too_old_ = false;
  snapshot_statement_ = statement_;
  held_snapshot_ = snapshot_;
  held_since_.reset();
}

bool Txn::owns_snapshot() const {
  return has_snapshot() && !reads_past() &&
         (options_.isolation == Isolation::kReadCommitted || snapshot_statement_ == statement_);
}

bool Txn::AdvanceSnapshot() {
  if (!owns_snapshot() || LockVersion() <= snapshot_) return false;
  MoveSnapshot(LockVersion());
  return true;
}

void Txn::DropSnapshot() {
  snapshot_state_ = SnapshotState::kNone;
  snapshot_ = Version();
}

// ---- rows

Status Txn::LockNewKey(ByteView key, AccessKind mode) {
  if (!WaitsFor(key)) return Lock(key, mode).status();
  RETURN_IF_ERROR(CheckWritable());
  return LockAcrossWriters(key, mode, WaitPolicy::kWait, /*protect=*/false).status();
}

// Across writers NO KEY UPDATE is enough for a new key: it keeps other inserts out, and nobody
// holds KEY SHARE on a key that is not there, except by a range. The write is certified as UPDATE.
Status Txn::LockForWrite(ByteView key, bool exists, AccessKind kind) {
  if (exists || !WaitsFor(key)) return Lock(key, kind).status();
  if (!row_id_index_.empty() && key.starts_with(row_id_index_)) return Status::Ok();
  RETURN_IF_ERROR(LockNewKey(key, AccessKind::kNoKeyUpdate));
  locker_->NoteNewKey(key, buffer_->position());
  return Status::Ok();
}

Result<bool> Txn::LockAcrossWriters(ByteView key, AccessKind mode, WaitPolicy policy,
                                    bool protect) {
  RETURN_IF_ERROR(LockTableOf(key, LockKind::kRowShare));
  const auto kind = static_cast<LockKind>(mode);
  const bool needed = (sharing_ == nullptr || !sharing_->Covers(key, mode)) &&
                      locker_->NeedsRow(key, kind, protect);
  if (needed && policy == WaitPolicy::kWait) {
    locker_->Queue({Bytes(key), kind}, buffer_->position(), InRestartScope() ? scopes_.newest : 0,
                   has_snapshot() ? snapshot_ : Version(), /*joins_tables=*/MayRunAgain());
  } else if (needed) {
    ASSIGN_OR_RETURN(const bool locked, TryLock({Bytes(key), kind}, policy));
    if (!locked) return false;
  }
  if (!needed && InRestartScope() && has_snapshot() && snapshot_ < LockVersion()) {
    ASSIGN_OR_RETURN(const bool changed,
                     ChangedBeforeItsLock(*buffer_, manager_->reader_, key, snapshot_));
    if (changed) scopes_.changed.try_emplace(scopes_.newest, ConflictOn({Bytes(key), kind}));
  }
  if (needed || !HasAccess(key, mode)) AddAccess(key, mode, 0);
  if (locker_->queue_is_full()) RETURN_IF_ERROR(AwaitLocks());
  RETURN_IF_ERROR(CheckSize());
  return true;
}

Result<bool> Txn::TryLock(const wire::LockItem& item, WaitPolicy policy) {
  const bool skips = policy == WaitPolicy::kSkipLocked;
  if (skips && locker_->IsBusy(item.key, item.kind)) return false;
  RETURN_IF_ERROR(AwaitLocks());
  // A row that changed while the statement ran was locked while it ran.
  const bool skips_changed =
      skips && MayRunAgain() && snapshot_is_strong() && !RecordsReads() && !scopes_.following;
  RowLockBatch batch{{item},
                     {buffer_->position()},
                     InRestartScope() ? scopes_.newest : 0,
                     has_snapshot() ? snapshot_ : Version()};
  ASSIGN_OR_RETURN(
      const locks::LockAnswer answer,
      Ask(batch.items, skips_changed ? LockPolicy::kSkip : LockPolicy::kNoWait, batch.snapshot));
  if (answer.outcome == LockOutcome::kGranted) {
    RETURN_IF_ERROR(OnGranted(std::move(batch), answer));
    return true;
  }
  if (!skips) {
    conflict_ = ConflictOn(item);
    conflict_->refused = true;
    return Fail(FailureKind::kLockNotAvailable, Code::kResourceExhausted,
                "could not obtain lock on row in relation");
  }
  skipped_changed_ |= answer.outcome == LockOutcome::kChanged;
  locker_->NoteBusy(answer.items);
  return false;
}

Status Txn::AwaitLocks() {
  if (locker_ == nullptr) return Status::Ok();
  for (RowLockBatch& batch : locker_->TakeQueue()) {
    ASSIGN_OR_RETURN(const locks::LockAnswer answer,
                     Ask(batch.items, LockPolicy::kWait, batch.snapshot));
    RETURN_IF_ERROR(OnGranted(std::move(batch), answer));
  }
  locker_->PublishNewKeys();
  return Status::Ok();
}

Status Txn::OnGranted(RowLockBatch batch, const locks::LockAnswer& answer) {
  const bool changed = !answer.items.empty();
  Status status;
  if (changed && MayRunAgain()) {
    if (batch.scope == 0) {
      Rebase(batch);
    } else {
      scopes_.changed.try_emplace(batch.scope, ConflictOn(answer.items[0]));
    }
  } else if (changed) {
    // Certification would reject the access.
    conflict_ = ConflictOn(answer.items[0]);
    conflict_->winner.incarnation = answer.changed_by;
    conflict_->winner_version = answer.changed_at;
    if (answer.changed_by) conflict_->winner_writer = manager_->WriterName(answer.changed_by);
    status = Fail(FailureKind::kSerialization, Code::kConflict, kConcurrentUpdate);
  }
  if (changed || !batch.snapshot) batch.snapshot = LockVersion();
  locker_->NoteRows(std::move(batch));
  return status;
}

// COPY, deferred checks and what runs in a FollowScope cannot run again, and need not: they look at
// each key after its lock. They go on with a newer snapshot. What was written keeps its base.
void Txn::Rebase(const RowLockBatch& batch) {
  AdvanceSnapshot();
  for (const wire::LockItem& item : batch.items) {
    buffer_->Change(item.key, 0, [&](KeyAccess* access) {
      uint64_t& base = access->base_of(static_cast<AccessKind>(item.kind));
      if (base == batch.snapshot.value() && !access->written()) base = snapshot_.value();
    });
  }
}

// As in PostgreSQL, a key that is not there yet holds up no foreign key check, and one that is
// there holds up an insert only while it is being removed. So these look first and lock second.
Result<std::vector<bool>> Txn::LookAndLock(const std::vector<Bytes>& keys, bool claim) {
  for (;;) {
    ASSIGN_OR_RETURN(const std::vector<bool> found, ExistToLock(keys));
    const Version looked_at = snapshot_;
    for (size_t i = 0; i < keys.size(); ++i) {
      if (i % 16 == 15) env::GiveWay();
      if (found[i]) {
        RETURN_IF_ERROR(Lock(keys[i], AccessKind::kKeyShare).status());
        if (claim) break;  // the caller fails on this duplicate, and needs no further key
      } else if (claim) {
        const bool across = WaitsFor(keys[i]);
        RETURN_IF_ERROR(
            LockNewKey(keys[i], across ? AccessKind::kNoKeyUpdate : AccessKind::kUpdate));
      } else {
        RETURN_IF_ERROR(RecordRead(keys[i]));
      }
    }
    if (!InRestartScope() || !MayRunAgain()) RETURN_IF_ERROR(AwaitLocks());
    if (snapshot_ == looked_at) return found;
  }
}

Status Txn::LockEach(const std::vector<Bytes>& keys, AccessKind mode) {
  for (size_t i = 0; i < keys.size(); ++i) {
    if (i % 16 == 15) env::GiveWay();
    RETURN_IF_ERROR(Lock(keys[i], mode).status());
  }
  return Status::Ok();
}

Result<std::vector<bool>> Txn::LockParentKeys(const std::vector<Bytes>& keys) {
  if (!waits()) {
    RETURN_IF_ERROR(LockEach(keys, AccessKind::kKeyShare));
    return Exist(keys, ReadRecord::kByCaller);
  }
  ASSIGN_OR_RETURN(std::vector<bool> found, LookAndLock(keys, /*claim=*/false));
  if (InRestartScope() || !MayFollowRows() || std::ranges::count(found, false) == 0) return found;
  // The statement may have waited for long, and a parent that was committed meanwhile counts.
  ASSIGN_OR_RETURN(const Version now, manager_->storage_->ReadIndex(options_.quorum_wait));
  if (now <= snapshot_) return found;
  MoveSnapshot(now);
  return LookAndLock(keys, /*claim=*/false);
}

Result<std::vector<bool>> Txn::ClaimUniqueKeys(const std::vector<Bytes>& keys) {
  if (!waits()) {
    RETURN_IF_ERROR(LockEach(keys, AccessKind::kUpdate));
    return Exist(keys);
  }
  // The grant tells of any commit to these keys after the snapshot, and the statement then runs
  // again. So an older snapshot does for this look, but not for the statement's later reads.
  const bool reuses = InRestartScope() && MayReuseSnapshot();
  if (reuses) ReuseSnapshot();
  Result<std::vector<bool>> taken = LookAndLock(keys, /*claim=*/true);
  if (reuses) EndSnapshot();
  if (taken.ok() || failure_ != FailureKind::kSerialization) return taken;
  // A key that was inserted after the snapshot is a duplicate at every isolation level, unless a
  // serializable transaction has seen that it is free.
  const auto lost = std::ranges::find(keys, conflict_->key);
  if (lost == keys.end() || HasRead(reads_, *lost) || HasRead(statement_reads_, *lost))
    return taken;
  ASSIGN_OR_RETURN(const auto now, manager_->reader_->Get(LockVersion(), *lost));
  if (!now.has_value()) return taken;
  failure_ = FailureKind::kNone;
  std::vector<bool> duplicate(keys.size());
  duplicate[static_cast<size_t>(lost - keys.begin())] = true;
  return duplicate;
}

// ---- commit

// An optimistic transaction must not abort one that waited for its locks.
Status Txn::LockOptimisticRows() {
  for (const TableId table : locker_->TablesWithRowLocks()) {
    const Bytes first = wire::TableLockKey(table);
    const Bytes end = wire::PrefixEnd(first);
    for (WriteBuffer::Cursor own(*buffer_, first, end); own.Next() && !locker_->queue_is_full();) {
      for (const LockKind kind :
           {LockKind::kUpdate, LockKind::kNoKeyUpdate, LockKind::kShare, LockKind::kKeyShare}) {
        if (own.access().base_of(static_cast<AccessKind>(kind)) != KeyAccess::kNoBase &&
            locker_->NeedsRow(own.key(), kind, /*protect=*/false)) {
          locker_->Queue({Bytes(own.key()), kind}, 0, 0, Version(), /*joins_tables=*/false);
        }
      }
    }
    if (locker_->queue_is_full()) locker_->SetIncomplete(table);
    RETURN_IF_ERROR(AwaitLocks());
  }
  return Status::Ok();
}

Status Txn::CheckLocksAtCommit() {
  if (locker_ == nullptr) return Status::Ok();
  RETURN_IF_ERROR(options_.waits ? AwaitLocks() : LockOptimisticRows());
  locker_->PrepareRenewedBases();
  if (!locker_->lost()) return Status::Ok();
  conflict_.reset();
  return Fail(FailureKind::kSerialization, Code::kConflict,
              "A table lock was lost while this writer had no contact with the leader.");
}

// What changes a descriptor under SHARE UPDATE EXCLUSIVE is by definition no concern of writers.
bool Txn::AltersBesideWriters(TableId table) const {
  return waits() && HoldsDdlLock(table) && !locker_->HoldsTable(table, LockKind::kTableShare);
}

void Txn::AddTableLocks(wire::RequestBuilder* builder) const {
  if (locker_ == nullptr && manager_->storage_->lock_client() == nullptr) return;
  if (locker_ != nullptr) locker_->AddTableLocks(builder);
  for (const TableId table : AlteredTables()) {
    const bool strong = locker_ != nullptr && locker_->HoldsTable(table, LockKind::kTableShare);
    locks::AddDefinitionChange(table, /*unlocked=*/!strong, snapshot_, builder);
  }
}

}  // namespace borealis::txn
