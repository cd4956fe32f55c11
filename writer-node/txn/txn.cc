#include "writer-node/txn/txn.h"

#include <algorithm>
#include <array>

#include "common/base/io_counts.h"
#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "writer-node/txn/commit_sharing.h"
#include "writer-node/txn/in_slices.h"
#include "writer-node/txn/local_tables.h"
#include "writer-node/txn/locker.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

constexpr size_t kMergedRowsMax = 8192;
constexpr size_t kMergedBytesMax = 4u << 20;  // of own values in a page
constexpr size_t kKeysAtOnce = 4096;          // of one request
// So many keys of one index are noted for DDL as one range, as they would soon be anyway.
constexpr size_t kKeysNotedAsRange = 128;
// A row is never cut: everybody's commits wait while one travels, and members take no request of
// more than wire::kRequestBytesMax.
constexpr size_t kRowBytesMax = 64u << 20;
static_assert(2 * kRowBytesMax <= wire::kRequestBytesMax);

// What is looked for may be longer than any key that can be there.
bool IsNoKey(ByteView key) {
  return key.size() > wire::kKeyBytesMax;
}

std::optional<Bytes> ValueOf(const KeyAccess& write) {
  return write.op == wire::Op::kPut ? std::optional<Bytes>(write.value) : std::nullopt;
}

}  // namespace

Txn::Txn(TxnManager* manager, const TxnOptions& options)
    : manager_(manager),
      options_(options),
      buffer_(std::make_unique<WriteBuffer>(manager->workspace(), options.buffer_bytes)) {
  const env::LockedSection locked;
  manager_->active_.insert(this);
  if (options_.session != 0 || options_.waits) locker();
}

Txn::~Txn() {
  if (active_) Rollback();
}

spill::Workspace* Txn::workspace() const {
  return manager_->workspace();
}

Status Txn::Fail(FailureKind kind, Code code, std::string message) {
  failure_ = kind;
  if (kind == FailureKind::kDeadlock) CountIo(&IoCounts::deadlocks);
  const bool contention = kind == FailureKind::kSerialization || kind == FailureKind::kDeadlock ||
                          kind == FailureKind::kLockNotAvailable;
  if (contention && conflict_ && options_.session != 0 && manager_->observer_ != nullptr) {
    env::HoldLoopLock();
    manager_->observer_->OnConflict(options_.session, kind, *conflict_);
  }
  return Status(code, std::move(message));
}

Status Txn::SetIsolation(Isolation isolation) {
  if (had_snapshot() && isolation != options_.isolation) {
    return InvalidArgument("SET TRANSACTION ISOLATION LEVEL must be called before any query");
  }
  options_.isolation = isolation;
  return Status::Ok();
}

Status Txn::SetReadOnly(bool read_only) {
  if (had_snapshot() && !read_only && options_.read_only) {
    return InvalidArgument("transaction read-write mode must be set before any query");
  }
  options_.read_only = read_only;
  return Status::Ok();
}

// ---- statements and snapshots

void Txn::BeginStatement(const StatementOptions& options) {
  BOREALIS_CHECK(active_);
  if (options.begun && snapshot_statement_ == statement_) ++snapshot_statement_;
  ++statement_;
  failure_ = FailureKind::kNone;
  conflict_.reset();
  skipped_changed_ = false;
  start_local_ = options.start_local;
  statement_start_ = buffer_->position();
  EndStatementReads();
  if (!options.keeps_cancel) manager_->locks_.ResetCancel(owner_.get());
  if (locker_ != nullptr) locker_->BeginStatement(options.keeps_cancel || scopes_.open > 0);
  if (options_.isolation == Isolation::kReadCommitted && keep_snapshot_ == 0) EndSnapshot();
  shortcut_ =
      options.shortcut != Shortcut::kNone && MayTakeShortcut() ? options.shortcut : Shortcut::kNone;
  unproven_.clear();
  read_own_rows_ = false;
  confirms_ = options.confirms;
  confirming_version_ = Version();
}

void Txn::EndStatementReads() {
  reads_.AddAll(statement_reads_, options_.reads_max);
  statement_reads_.Clear();
  fetched_.AddAll(statement_fetched_, options_.reads_max);
  statement_fetched_.Clear();
}

void Txn::ReadPast(std::function<Result<Version>()> version) {
  if (had_snapshot() || has_writes()) {
    version = [] {
      return Result<Version>(
          InvalidArgument("borealis.as_of cannot change after a transaction's first query"));
    };
    snapshot_state_ = SnapshotState::kNone;
  }
  past_version_ = std::move(version);
  if (reads_past()) options_.read_only = true;
}

// The loop lock must not change hands between choosing the version and noting it, or the read floor
// could pass it. It is either held throughout, or not needed.
Status Txn::TakeSnapshot() {
  const env::MayLockSection section;
  if (!start_local_ || reads_past()) env::HoldLoopLock();
  if (reads_past()) {
    if (!had_snapshot()) {
      ASSIGN_OR_RETURN(snapshot_, past_version_());
    }
    snapshot_state_ = SnapshotState::kStrong;
    MoveSnapshot(snapshot_);
    return Status::Ok();
  }
  RETURN_IF_ERROR(AwaitLocks());
  if (start_local_) {
    snapshot_ = manager_->LocalVersion();
    snapshot_state_ = SnapshotState::kLocal;
  } else if (shortcut_ != Shortcut::kNone) {
    snapshot_ = ShortcutVersion();
    snapshot_state_ = SnapshotState::kLocal;
  } else if (options_.consistency == ReadConsistency::kLocal) {
    // Named opt-in: stale, but never older than what this session wrote or has read in this
    // transaction.
    snapshot_ = std::max({manager_->storage_->local_version(), options_.min_version, snapshot_});
    snapshot_state_ = SnapshotState::kStrong;
  } else {
    ASSIGN_OR_RETURN(snapshot_, manager_->storage_->ReadIndex(options_.quorum_wait));
    snapshot_state_ = SnapshotState::kStrong;
  }
  locked_since_snapshot_ = false;
  MoveSnapshot(std::max(snapshot_, LockVersion()));
  buffer_->ResolvePending(snapshot_);
  return Status::Ok();
}

Result<Version> Txn::EnsureSnapshot() {
  BOREALIS_CHECK(active_);
  shortcut_ = Shortcut::kNone;
  RETURN_IF_ERROR(buffer_->status());
  if (!has_snapshot()) RETURN_IF_ERROR(TakeSnapshot());
  if (!InRestartScope()) RETURN_IF_ERROR(AwaitLocks());
  if (snapshot_too_old_) return Status(Code::kBelowHorizon, "snapshot too old");
  return snapshot_;
}

void Txn::RestartStatementAt(Savepoint savepoint) {
  statement_start_ = savepoint;
  RestartStatement();
}

void Txn::RestartStatement() {
  // A grant has named a version that is new enough, so no ReadIndex is needed.
  const bool advances = failure_ == FailureKind::kStaleStatement && waits() && has_snapshot() &&
                        LockVersion() > snapshot_;
  UndoTo(statement_start_, /*keep_locks=*/true, /*keep_reads=*/false);
  // A savepoint that is set later must come after the locks that are kept.
  if (locker_ != nullptr && locker_->KeepFrom(statement_start_)) OnUndo([] {});
  statement_reads_.Clear();
  statement_fetched_.Clear();
  failure_ = FailureKind::kNone;
  conflict_.reset();
  skipped_changed_ = false;
  unproven_.clear();
  if (shortcut_ == Shortcut::kLockedRows && confirming_version_ > snapshot_) {
    return MoveSnapshot(std::max(confirming_version_, LockVersion()));
  }
  if (advances) return MoveSnapshot(std::max(LockVersion(), manager_->LocalVersion()));
  start_local_ = false;
  shortcut_ = Shortcut::kNone;
  EndSnapshot();
}

Result<Txn::StrongCheck> Txn::EnsureStrong() {
  BOREALIS_CHECK(active_);
  if (reads_past()) RETURN_IF_ERROR(EnsureSnapshot().status());
  if (snapshot_is_strong()) return StrongCheck::kStands;
  shortcut_ = Shortcut::kNone;
  ASSIGN_OR_RETURN(const Version strong, manager_->storage_->ReadIndex(options_.quorum_wait));
  start_local_ = false;
  if (has_snapshot() && strong <= snapshot_) {
    snapshot_state_ = SnapshotState::kStrong;
    return StrongCheck::kStands;
  }
  RestartStatement();
  snapshot_state_ = SnapshotState::kStrong;
  MoveSnapshot(std::max(strong, LockVersion()));
  return StrongCheck::kRunAgain;
}

// ---- reads

Result<std::optional<Bytes>> Txn::Get(ByteView key) {
  RETURN_IF_ERROR(shortcut_ == Shortcut::kLockedRows
                      ? EnsureSnapshotToLock(std::array{Bytes(key)}, AccessKind::kShare)
                      : EnsureSnapshot().status());
  const KeyAccess own = buffer_->Find(key);
  RETURN_IF_ERROR(buffer_->status());
  if (own.written()) return ValueOf(own);
  NoteRead(key);
  RETURN_IF_ERROR(RecordRead(key));
  return manager_->reader_->Get(snapshot_, key);
}

Result<std::vector<std::optional<Bytes>>> Txn::MultiGet(const std::vector<Bytes>& keys,
                                                        ReadRecord record) {
  RETURN_IF_ERROR(EnsureSnapshotFor(keys));
  std::vector<std::optional<Bytes>> out;
  while (out.size() < keys.size()) {
    ASSIGN_OR_RETURN(auto some, GetSome(std::span(keys).subspan(out.size()), record));
    if (out.empty()) {
      out = std::move(some);
    } else {
      std::move(some.begin(), some.end(), std::back_inserter(out));
    }
  }
  return out;
}

Result<std::vector<bool>> Txn::Exist(const std::vector<Bytes>& keys, ReadRecord record) {
  RETURN_IF_ERROR(EnsureSnapshot().status());
  std::vector<bool> out;
  while (out.size() < keys.size()) {
    ASSIGN_OR_RETURN(const auto some, GetSome(std::span(keys).subspan(out.size()), record));
    for (const auto& value : some) out.push_back(value.has_value());
  }
  return out;
}

Result<std::vector<std::optional<Bytes>>> Txn::GetSome(std::span<const Bytes> keys,
                                                       ReadRecord record) {
  keys = keys.first(std::min(keys.size(), kKeysAtOnce));
  RETURN_IF_ERROR(EnsureSnapshotFor(keys));
  const bool merges = buffer_->has_writes();
  std::vector<std::optional<Bytes>> out;
  out.reserve(merges ? keys.size() : 0);
  std::vector<size_t> positions;  // in `out`, of the keys that this transaction has not written
  std::vector<Bytes> unwritten;
  for (size_t own_bytes = 0; merges && out.size() < keys.size() && own_bytes < kMergedBytesMax;) {
    const Bytes& key = keys[out.size()];
    const KeyAccess own = buffer_->Find(key);
    if (!own.written()) {
      positions.push_back(out.size());
      unwritten.push_back(key);
    }
    own_bytes += own.value.size();
    out.push_back(ValueOf(own));
  }
  RETURN_IF_ERROR(buffer_->status());
  const std::span<const Bytes> missing = merges ? std::span<const Bytes>(unwritten) : keys;
  std::vector<std::optional<Bytes>> stored;
  if (!missing.empty()) {
    ASSIGN_OR_RETURN(stored, manager_->reader_->MultiGet(snapshot_, missing));
    if (stored.empty() || stored.size() > missing.size()) {
      return Internal("reader answered a wrong number of values");
    }
  }
  bool noted = false;
  if (stored.size() >= kKeysNotedAsRange) {
    const auto [low, high] = std::minmax_element(missing.begin(), missing.end());
    noted = high->starts_with(wire::IndexPrefixOf(*low));
    if (noted) NoteRead(*low, wire::KeyAfter(*high));
  }
  for (size_t i = 0; i < stored.size(); ++i) {
    if (!noted) NoteRead(missing[i]);
    if (record == ReadRecord::kFetched) RETURN_IF_ERROR(RecordRead(missing[i]));
    if (merges) out[positions[i]] = std::move(stored[i]);
  }
  if (!merges) return stored;
  if (stored.size() < missing.size()) out.resize(positions[stored.size()]);
  return out;
}

bool Txn::CoversRead(const KeyAccess& access, uint64_t base) {
  return std::any_of(access.base.begin() + 1, access.base.begin() + 4,
                     [&](uint64_t lock) { return lock <= base; });
}

Status Txn::RecordRead(ByteView key) {
  if (!RecordsReads() || IsNoKey(key)) return Status::Ok();
  RETURN_IF_ERROR(EnsureSnapshot().status());
  if (CoversRead(buffer_->Find(key), snapshot_.value())) return Status::Ok();
  statement_reads_.Add(key, wire::KeyAfter(key), snapshot_.value(), options_.reads_max);
  return CheckSize();
}

Status Txn::RecordRead(ByteView start, ByteView end) {
  if (!RecordsReads()) return Status::Ok();
  return AddReadRange(start, end);
}

Result<ScanPage> Txn::Scan(const ScanSpec& spec, ReadRecord record) {
  RETURN_IF_ERROR(EnsureSnapshot().status());
  ASSIGN_OR_RETURN(ScanPage page, manager_->reader_->Scan(snapshot_, spec));
  page = WithOwnWrites(spec, std::move(page));
  RETURN_IF_ERROR(buffer_->status());
  const Bytes& from = spec.reverse && page.more ? page.resume : spec.start;
  const Bytes& to = !spec.reverse && page.more ? page.resume : spec.end;
  NoteRead(from, to);
  if (record == ReadRecord::kFetched) RETURN_IF_ERROR(RecordRead(from, to));
  return page;
}

ScanPage Txn::WithOwnWrites(const ScanSpec& spec, ScanPage page) const {
  // The part of the range that this page answers for; own writes outside it belong to later pages.
  const Bytes from = spec.reverse && page.more ? page.resume : spec.start;
  const Bytes to = !spec.reverse && page.more ? page.resume : spec.end;
  if ((!to.empty() && from >= to) || !buffer_->has_writes()) return page;
  WriteBuffer::Cursor own(*buffer_, from, to, spec.reverse);
  bool has_own = own.NextWrite();
  if (!has_own) return page;

  const size_t rows_max =
      spec.rows_max != 0 ? spec.rows_max : std::max(kMergedRowsMax, page.rows.size());
  std::vector<KeyValue> merged;
  auto before = [&](ByteView a, ByteView b) { return spec.reverse ? b < a : a < b; };
  size_t stored = 0;
  size_t own_bytes = 0;
  while ((stored < page.rows.size() || has_own) && merged.size() < rows_max &&
         own_bytes < kMergedBytesMax) {
    const bool take_own =
        has_own && (stored == page.rows.size() || !before(page.rows[stored].key, own.key()));
    if (!take_own) {
      merged.push_back(std::move(page.rows[stored++]));
      continue;
    }
    if (stored < page.rows.size() && page.rows[stored].key == own.key()) ++stored;
    if (own.access().op == wire::Op::kPut) {
      merged.push_back({Bytes(own.key()), Bytes(own.access().value)});
      own_bytes += own.access().value.size();
    }
    has_own = own.NextWrite();
  }
  if (stored < page.rows.size() || has_own) {
    page.more = true;
    page.resume = spec.reverse ? merged.back().key : wire::KeyAfter(merged.back().key);
  }
  page.rows = std::move(merged);
  return page;
}

// ---- accesses

bool Txn::HasAccesses() const {
  return buffer_->bytes() > 0;
}

uint64_t Txn::BaseNow() const {
  return has_snapshot() ? snapshot_.value() : KeyAccess::kPendingBase;
}

// The oldest base counts: what was read then must still hold.
bool Txn::HasAccess(ByteView key, AccessKind kind) const {
  return buffer_->Find(key).base_of(kind) <= BaseNow();
}

void Txn::AddAccess(ByteView key, AccessKind kind, uint8_t locked) {
  buffer_->Change(key, locked, [this, kind](KeyAccess* access) {
    access->base_of(kind) = std::min(access->base_of(kind), BaseNow());
  });
}

Status Txn::CheckSize() {
  const size_t reads = reads_.encoded_bytes() + statement_reads_.encoded_bytes();
  const size_t all = buffer_->bytes() + buffer_->undo_bytes() + reads + wire::kRequestHeaderBytes;
  if (all <= options_.bytes_max) return buffer_->Spill();
  return Fail(FailureKind::kTooLarge, Code::kResourceExhausted,
              "transaction is larger than borealis.transaction_bytes_max (" +
                  std::to_string(options_.bytes_max) + " bytes)");
}

Status Txn::CheckWritable() {
  BOREALIS_CHECK(active_);
  if (!options_.read_only) return Status::Ok();
  return Fail(FailureKind::kReadOnly, Code::kInvalidArgument,
              "cannot write in a read-only transaction");
}

Status Txn::CheckReleased(ByteView key, AccessKind mode, const LockTable::Released& released) {
  if (!IsOvertaken(released)) return Status::Ok();
  // First committer wins: certification would refuse this access, its base being older than the
  // commit.
  ConflictInfo info;
  if (auto prefix = wire::ParseKeyPrefix(key)) info.prefix = *prefix;
  info.key = Bytes(key);
  info.mine = mode;
  info.theirs = released.mode;
  info.winner = released.by;
  info.winner_writer = manager_->storage_->writer_name();
  conflict_ = std::move(info);
  const bool own_snapshot = snapshot_statement_ == statement_;
  return Fail(own_snapshot ? FailureKind::kStaleStatement : FailureKind::kSerialization,
              Code::kConflict, kConcurrentUpdate);
}

Result<bool> Txn::Lock(ByteView key, AccessKind mode, WaitPolicy policy) {
  BOREALIS_CHECK(wire::IsLock(mode));
  RETURN_IF_ERROR(CheckWritable());
  if (key.size() > wire::kKeyBytesMax) return InvalidArgument("key is longer than 16 KiB");
  if (WaitsFor(key)) return LockAcrossWriters(key, mode, policy, /*protect=*/true);
  RETURN_IF_ERROR(LockTableOf(key, wire::LockKind::kRowShare));
  txn::LockTable& locks = manager_->locks();
  const bool had = locks.Holds(owner_.get(), key, mode) || HoldsImplicitly(key, mode);
  if (!had) {
    MakeOthersLocksExplicit(key);
    const env::Duration waited = lock_wait();
    LockTable::Released released;
    if (locker_ != nullptr) locker_->set_waits_locally(true);
    const auto outcome =
        locks.Acquire(owner_.get(), key, mode, policy, options_.lock_timeout, &released);
    if (locker_ != nullptr) locker_->set_waits_locally(false);
    switch (outcome) {
      case LockTable::Outcome::kGranted:
        break;
      case LockTable::Outcome::kDeadlock:
        return Fail(FailureKind::kDeadlock, Code::kConflict, "deadlock detected");
      case LockTable::Outcome::kNotAvailable:
        if (policy == WaitPolicy::kSkipLocked) return false;
        return Fail(FailureKind::kLockNotAvailable, Code::kResourceExhausted,
                    "could not obtain lock on row");
      case LockTable::Outcome::kTimeout:
        return Fail(FailureKind::kLockNotAvailable, Code::kResourceExhausted,
                    "canceling statement due to lock timeout");
      case LockTable::Outcome::kCancelled:
        return Fail(FailureKind::kCancelled, Code::kCancelled,
                    "canceling statement due to user request");
    }
    // A row that changed while the statement ran was locked while it ran. (Not if all that was read
    // is certified: without a newer snapshot that would fail.)
    if (policy == WaitPolicy::kSkipLocked && IsOvertaken(released) &&
        snapshot_statement_ == statement_ && snapshot_is_strong() && !RecordsReads()) {
      locks.Release(owner_.get(), key, mode);
      skipped_changed_ = true;
      return false;
    }
    AddAccess(key, mode, static_cast<uint8_t>(mode));
    if (lock_wait() == waited) MakeLockImplicit(key, mode);
    RETURN_IF_ERROR(CheckReleased(key, mode, released));
  } else if (!HasAccess(key, mode)) {
    AddAccess(key, mode, 0);
  }
  RETURN_IF_ERROR(CheckSize());
  return true;
}

Status Txn::Write(ByteView key, wire::Op op, ByteView value, AccessKind kind) {
  RETURN_IF_ERROR(CheckWritable());
  if (key.size() > wire::kKeyBytesMax) return InvalidArgument("key is longer than 16 KiB");
  if (value.size() > kRowBytesMax) {
    return Fail(FailureKind::kTooLarge, Code::kResourceExhausted, "a row is longer than 64 MiB");
  }
  BOREALIS_CHECK(kind >= AccessKind::kNoKeyUpdate && kind != AccessKind::kRead);
  RETURN_IF_ERROR(LockTableOf(key, wire::LockKind::kRowExclusive));
  const size_t saved = buffer_->position();
  if (kind != AccessKind::kWriteUnchecked) {
    const bool exists = op == wire::Op::kDelete || kind == AccessKind::kNoKeyUpdate;
    RETURN_IF_ERROR(LockForWrite(key, exists, kind));
  }
  const auto write = [&](KeyAccess* access) {
    access->base_of(kind) = std::min(access->base_of(kind), BaseNow());
    // A key once written checked stays so: the stronger kind carries the write.
    if (!access->written() || access->write_kind != AccessKind::kUpdate) access->write_kind = kind;
    access->op = op;
    access->value = value;
  };
  // What the lock has saved is not saved twice.
  if (buffer_->position() > saved) {
    buffer_->Amend(key, std::cref(write));
  } else {
    buffer_->Change(key, 0, std::cref(write));
  }
  if (static_cast<uint8_t>(key[0]) == static_cast<uint8_t>(wire::Keyspace::kSystem))
    ++system_writes_;
  return CheckSize();
}

Status Txn::Put(ByteView key, ByteView value, AccessKind kind) {
  return Write(key, wire::Op::kPut, value, kind);
}

Status Txn::PutUntouched(ByteView key, ByteView value) {
  // Put() refuses these.
  if (IsNoKey(key) || value.size() > kRowBytesMax) {
    return Put(key, value, AccessKind::kWriteUnchecked);
  }
  RETURN_IF_ERROR(CheckWritable());
  RETURN_IF_ERROR(LockTableOf(key, wire::LockKind::kRowExclusive));
  KeyAccess access{.op = wire::Op::kPut, .write_kind = AccessKind::kWriteUnchecked, .value = value};
  access.base_of(access.write_kind) = BaseNow();
  buffer_->ChangeUntouched(key, access);
  return CheckSize();
}

Status Txn::Delete(ByteView key, AccessKind kind) {
  return Write(key, wire::Op::kDelete, {}, kind);
}

Status Txn::AddRead(ByteView key) {
  BOREALIS_CHECK(active_);
  if (IsNoKey(key)) return Status::Ok();
  if (HasAccess(key, AccessKind::kRead)) return Status::Ok();
  AddAccess(key, AccessKind::kRead, 0);
  return CheckSize();
}

Status Txn::AddReadRange(ByteView start, ByteView end) {
  RETURN_IF_ERROR(EnsureSnapshot().status());
  if (start >= end && !end.empty()) return Status::Ok();
  const ByteView prefix = start.substr(0, wire::kIndexPrefixBytes);
  const bool one_index =
      end.substr(0, wire::kIndexPrefixBytes) == prefix || end == wire::PrefixEnd(prefix);
  if (prefix.size() < wire::kIndexPrefixBytes || !one_index) {
    return Internal("a range read spans two indexes");
  }
  // Cut to the length of keys, the range holds what it held, and one key more at most.
  Bytes last;
  if (IsNoKey(end)) last = wire::KeyAfter(end.substr(0, wire::kKeyBytesMax));
  statement_reads_.Add(start.substr(0, wire::kKeyBytesMax), last.empty() ? end : ByteView(last),
                       snapshot_.value(), options_.reads_max);
  return CheckSize();
}

// ---- savepoints

void Txn::UndoTo(size_t position, bool keep_locks, bool keep_reads) {
  const env::LockedSection locked;
  constexpr size_t kReadSlot = static_cast<size_t>(AccessKind::kRead) - 1;
  const auto on_undone = [&](ByteView key, uint8_t locked, const KeyAccess& undone,
                             KeyAccess* restored) {
    // A lock is taken for what is there, or is not, and the client may have been told: the lock
    // goes, the knowledge stays.
    uint64_t read_base = undone.base[kReadSlot];
    for (size_t slot = 0; slot < kReadSlot && RecordsReads() && keep_reads; ++slot) {
      if (undone.base[slot] < restored->base[slot]) {
        read_base = std::min(read_base, undone.base[slot]);
      }
    }
    // A definition was read for the sake of the writes and locks that are undone with it.
    const bool of_system =
        static_cast<uint8_t>(key[0]) == static_cast<uint8_t>(wire::Keyspace::kSystem);
    const bool is_moot = !RecordsReads() && (locks::IsLockMarker(key) || (of_system && waits()));
    if (keep_reads && !is_moot)
      restored->base[kReadSlot] = std::min(restored->base[kReadSlot], read_base);
    if (locked != 0 && !keep_locks) {
      manager_->locks().Release(owner_.get(), key, static_cast<AccessKind>(locked));
    }
    if (of_system) ++system_writes_;
  };
  buffer_->UndoTo(position, keep_locks, std::cref(on_undone));
}

Savepoint Txn::SetSavepoint() {
  return buffer_->position();
}

void Txn::RollbackTo(Savepoint savepoint) {
  BOREALIS_CHECK(active_ && savepoint <= buffer_->position());
  UndoTo(savepoint, /*keep_locks=*/false, /*keep_reads=*/true);
  shortcut_ = Shortcut::kNone;
  if (locker_ != nullptr) locker_->ReleaseFrom(savepoint);
  statement_start_ = std::min(statement_start_, buffer_->position());
  failure_ = FailureKind::kNone;
}

void Txn::ForgetUndo() {
  buffer_->ForgetUndo();
  if (locker_ != nullptr) locker_->KeepAll();
  statement_start_ = 0;
}

void Txn::OnUndo(std::function<void()> undo) {
  buffer_->OnUndo(std::move(undo));
}

void Txn::VisitWrites(ByteView start, ByteView end,
                      const std::function<void(ByteView, std::optional<ByteView>)>& visit) const {
  for (WriteBuffer::Cursor own(*buffer_, start, end); own.NextWrite();) {
    const KeyAccess& write = own.access();
    visit(own.key(), write.op == wire::Op::kPut ? std::optional(write.value) : std::nullopt);
  }
}

// ---- end

void Txn::Rollback() {
  if (!active_) return;
  if (id_) manager_->storage_->Abandon(id_);
  End(Version());
}

void Txn::LeaveManager(Version committed) {
  const env::LockedSection locked;
  active_ = false;
  manager_->active_.erase(this);
  manager_->local_tables().OnEnd(this);
  std::erase(manager_->implicit_holders_, this);
  if (locker_ != nullptr) locker_->set_committed(committed);
  sharing_.reset();
  locker_.reset();
  env::Loop* const loop = LoopOfFiber();
  const bool many = LockTable::HeldKeys(*owner_) > kSlice;
  if (committed > manager_->storage_->local_version() && LockTable::HeldKeys(*owner_) > 0) {
    manager_->Linger(std::exchange(owner_, std::make_unique<LockTable::Owner>()), committed, id_);
  } else if (many) {
    manager_->Release(loop, std::exchange(owner_, std::make_unique<LockTable::Owner>()), committed,
                      id_);
  } else {
    manager_->locks_.ReleaseAll(owner_.get(), committed, id_);
  }
}

void Txn::End(Version committed) {
  LeaveManager(committed);
  buffer_->Clear();
  reads_.Clear();
  statement_reads_.Clear();
  fetched_.Clear();
  statement_fetched_.Clear();
  deferred_.reset();
}

void Txn::Cancel() {
  env::PauseOtherLoops();
  manager_->locks_.Cancel(owner_.get());
  if (locker_ != nullptr) locker_->Cancel();
}

void Txn::ResetCancel() {
  if (locker_ != nullptr) locker_->BeginStatement(/*keeps_cancel=*/scopes_.open > 0);
}

TxnId Txn::id() {
  if (!id_) id_ = manager_->storage_->NextTxnId();
  return id_;
}

}  // namespace borealis::txn
