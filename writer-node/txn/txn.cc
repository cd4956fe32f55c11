#include "writer-node/txn/txn.h"

#include <algorithm>

#include "common/env/fiber.h"
#include "writer-node/txn/in_slices.h"

namespace borealis::txn {
namespace {

constexpr size_t kMergedRowsMax = 8192;
constexpr size_t kMergedBytesMax = 4u << 20;  // of own values in a page
constexpr size_t kKeysAtOnce = 4096;          // of one request
// A row is never cut: everybody's commits wait while one travels, and members take no request of
// more than wire::kRequestBytesMax.
constexpr size_t kRowBytesMax = 64u << 20;
static_assert(2 * kRowBytesMax <= wire::kRequestBytesMax);
constexpr size_t kAccessOverheadBytes = wire::kAccessRecordBytes;

// What is looked for may be longer than any key that can be there.
bool IsNoKey(ByteView key) {
  return key.size() > wire::kKeyBytesMax;
}

}  // namespace

Txn::Txn(TxnManager* manager, const TxnOptions& options) : manager_(manager), options_(options) {
  manager_->active_.emplace(this, TxnManager::Active());
}

Txn::~Txn() {
  if (active_) Rollback();
}

Status Txn::Fail(FailureKind kind, Code code, std::string message) {
  failure_ = kind;
  return Status(code, std::move(message));
}

Status Txn::SetIsolation(Isolation isolation) {
  if (had_snapshot_ && isolation != options_.isolation) {
    return InvalidArgument("SET TRANSACTION ISOLATION LEVEL must be called before any query");
  }
  options_.isolation = isolation;
  return Status::Ok();
}

Status Txn::SetReadOnly(bool read_only) {
  if (had_snapshot_ && !read_only && options_.read_only) {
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
  skipped_changed_ = false;
  start_local_ = options.start_local;
  asked_ = nullptr;
  statement_start_ = undo_.size();
  EndStatementReads();
  manager_->locks_.ResetCancel(owner_.get());
  if (options_.isolation == Isolation::kReadCommitted) has_snapshot_ = snapshot_strong_ = false;
  if (options.ask_ahead && !has_snapshot_) {
    asked_ = manager_->storage_->StartReadIndex(options_.quorum_wait);
  }
}

void Txn::EndStatementReads() {
  reads_.AddAll(statement_reads_, options_.reads_max);
  statement_reads_.Clear();
  fetched_.AddAll(statement_fetched_, options_.reads_max);
  statement_fetched_.Clear();
}

bool Txn::ShouldAskAhead() const {
  return !has_snapshot_ && options_.consistency == ReadConsistency::kStrong &&
         options_.isolation != Isolation::kSerializable && manager_->ShouldAskAhead();
}

Status Txn::TakeSnapshot() {
  if (start_local_) {
    snapshot_ = manager_->storage_->local_version();
    snapshot_strong_ = false;
  } else if (options_.consistency == ReadConsistency::kLocal) {
    // Named opt-in: stale, but never older than what this session wrote or has read in this
    // transaction.
    snapshot_ = std::max({manager_->storage_->local_version(), options_.min_version, snapshot_});
    snapshot_strong_ = true;
  } else {
    ASSIGN_OR_RETURN(snapshot_, manager_->storage_->ReadIndex(options_.quorum_wait));
    snapshot_strong_ = true;
  }
  has_snapshot_ = had_snapshot_ = true;
  snapshot_too_old_ = false;
  snapshot_statement_ = statement_;
  manager_->active_[this] = {snapshot_, std::nullopt};
  ResolvePending(snapshot_);
  return Status::Ok();
}

Result<Version> Txn::EnsureSnapshot() {
  BOREALIS_CHECK(active_);
  if (!has_snapshot_) RETURN_IF_ERROR(TakeSnapshot());
  if (snapshot_too_old_) return Status(Code::kBelowHorizon, "snapshot too old");
  return snapshot_;
}

void Txn::RestartStatement() {
  UndoTo(statement_start_, /*keep_locks=*/true, /*keep_reads=*/false);
  statement_reads_.Clear();
  statement_fetched_.Clear();
  failure_ = FailureKind::kNone;
  conflict_.reset();
  skipped_changed_ = false;
  start_local_ = false;
  has_snapshot_ = snapshot_strong_ = false;
}

Result<Txn::StrongCheck> Txn::EnsureStrong() {
  BOREALIS_CHECK(active_);
  if (has_snapshot_ && snapshot_strong_) return StrongCheck::kStands;
  const bool asked_ahead = asked_ != nullptr;
  const auto pending = asked_ahead ? std::exchange(asked_, nullptr)
                                   : manager_->storage_->StartReadIndex(options_.quorum_wait);
  ASSIGN_OR_RETURN(const Version strong, pending());
  start_local_ = false;
  if (asked_ahead && has_snapshot_) manager_->AskedAhead(strong == snapshot_);
  if (has_snapshot_ && strong == snapshot_) {
    snapshot_strong_ = true;
    return StrongCheck::kStands;
  }
  RestartStatement();
  snapshot_ = strong;
  snapshot_strong_ = true;
  has_snapshot_ = had_snapshot_ = true;
  snapshot_too_old_ = false;
  snapshot_statement_ = statement_;
  manager_->active_[this] = {snapshot_, std::nullopt};
  return StrongCheck::kRunAgain;
}

// ---- reads

Result<std::optional<Bytes>> Txn::Get(ByteView key) {
  RETURN_IF_ERROR(EnsureSnapshot().status());
  auto own = accesses_.find(key);
  if (own != accesses_.end() && own->second.op != wire::Op::kNone) {
    if (own->second.op == wire::Op::kDelete) return std::optional<Bytes>();
    return std::optional<Bytes>(own->second.value);
  }
  NoteRead(key);
  RETURN_IF_ERROR(RecordRead(key));
  return manager_->reader_->Get(snapshot_, key);
}

Result<std::vector<std::optional<Bytes>>> Txn::MultiGet(const std::vector<Bytes>& keys,
                                                        ReadRecord record) {
  RETURN_IF_ERROR(EnsureSnapshot().status());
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
  RETURN_IF_ERROR(EnsureSnapshot().status());
  keys = keys.first(std::min(keys.size(), kKeysAtOnce));
  std::vector<const KeyAccess*> own(keys.size());  // what this transaction wrote, or null
  std::vector<Bytes> missing;
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto access = accesses_.find(keys[i]);
    if (access != accesses_.end() && access->second.op != wire::Op::kNone) {
      own[i] = &access->second;
    } else {
      missing.push_back(keys[i]);
    }
  }
  std::vector<std::optional<Bytes>> stored;
  if (!missing.empty()) {
    ASSIGN_OR_RETURN(stored, manager_->reader_->MultiGet(snapshot_, missing));
    if (stored.empty() || stored.size() > missing.size()) {
      return Internal("reader answered a wrong number of values");
    }
  }
  std::vector<std::optional<Bytes>> out;
  out.reserve(keys.size());
  auto next = stored.begin();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (own[i] != nullptr) {
      out.push_back(own[i]->op == wire::Op::kPut ? std::optional(own[i]->value) : std::nullopt);
      continue;
    }
    if (next == stored.end()) break;
    NoteRead(keys[i]);
    if (record == ReadRecord::kFetched) RETURN_IF_ERROR(RecordRead(keys[i]));
    out.push_back(std::move(*next++));
  }
  return out;
}

bool Txn::CoversRead(const KeyAccess& access, uint64_t base) {
  return std::any_of(access.base.begin() + 1, access.base.begin() + 4,
                     [&](uint64_t lock) { return lock <= base; });
}

Status Txn::RecordRead(ByteView key) {
  if (!RecordsReads() || IsNoKey(key)) return Status::Ok();
  RETURN_IF_ERROR(EnsureSnapshot().status());
  auto own = accesses_.find(key);
  if (own != accesses_.end() && CoversRead(own->second, snapshot_.value())) return Status::Ok();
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
  if (!to.empty() && from >= to) return page;
  const auto begin = accesses_.lower_bound(from);
  const auto end = to.empty() ? accesses_.end() : accesses_.lower_bound(to);
  auto at = spec.reverse ? end : begin;
  // The next own write in the scan's direction, or null.
  const auto next = [&]() -> const std::pair<const Bytes, KeyAccess>* {
    while (at != (spec.reverse ? begin : end)) {
      const auto& entry = spec.reverse ? *--at : *at++;
      if (entry.second.op != wire::Op::kNone) return &entry;
    }
    return nullptr;
  };
  const auto* own = next();
  if (own == nullptr) return page;

  const size_t rows_max =
      spec.rows_max != 0 ? spec.rows_max : std::max(kMergedRowsMax, page.rows.size());
  std::vector<KeyValue> merged;
  auto before = [&](const Bytes& a, const Bytes& b) { return spec.reverse ? b < a : a < b; };
  size_t stored = 0;
  size_t own_bytes = 0;
  while ((stored < page.rows.size() || own != nullptr) && merged.size() < rows_max &&
         own_bytes < kMergedBytesMax) {
    const bool take_own = own != nullptr && (stored == page.rows.size() ||
                                             !before(page.rows[stored].key, own->first));
    if (!take_own) {
      merged.push_back(std::move(page.rows[stored++]));
      continue;
    }
    if (stored < page.rows.size() && page.rows[stored].key == own->first) ++stored;
    if (own->second.op == wire::Op::kPut) {
      merged.push_back({own->first, own->second.value});
      own_bytes += own->second.value.size();
    }
    own = next();
  }
  if (stored < page.rows.size() || own != nullptr) {
    page.more = true;
    page.resume = spec.reverse ? merged.back().key : wire::KeyAfter(merged.back().key);
  }
  page.rows = std::move(merged);
  return page;
}

// ---- accesses

Txn::KeyAccess& Txn::Touch(ByteView key, uint8_t locked) {
  auto it = accesses_.find(key);
  if (it == accesses_.end()) {
    it = accesses_.emplace(Bytes(key), KeyAccess()).first;
    bytes_ += key.size() + kAccessOverheadBytes;
  }
  undo_.push_back({it->first, it->second, locked});
  undo_bytes_ += undo_.back().bytes();
  return it->second;
}

// The oldest base counts: what was read then must still hold.
bool Txn::HasAccess(ByteView key, AccessKind kind) const {
  const auto found = accesses_.find(key);
  return found != accesses_.end() && found->second.base[static_cast<size_t>(kind) - 1] <= BaseNow();
}

void Txn::AddBase(ByteView key, AccessKind kind, KeyAccess* access) {
  uint64_t& base = access->base[static_cast<size_t>(kind) - 1];
  if (base <= BaseNow()) return;
  base = BaseNow();
  if (has_snapshot_) return;
  if (pending_.empty()) pending_undo_ = undo_.size();
  pending_.emplace_back(key);
}

Status Txn::CheckSize() {
  const size_t reads = reads_.encoded_bytes() + statement_reads_.encoded_bytes();
  const size_t all = bytes_ + undo_bytes_ + reads + wire::kRequestHeaderBytes;
  if (all <= options_.bytes_max) return Status::Ok();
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
  LockTable& locks = manager_->locks_;
  const bool had = locks.Holds(owner_.get(), key, mode);
  if (!had) {
    LockTable::Released released;
    const auto outcome =
        locks.Acquire(owner_.get(), key, mode, policy, options_.lock_timeout, &released);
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
        snapshot_statement_ == statement_ && snapshot_strong_ && !RecordsReads()) {
      locks.Release(owner_.get(), key, mode);
      skipped_changed_ = true;
      return false;
    }
    AddBase(key, mode, &Touch(key, static_cast<uint8_t>(mode)));
    RETURN_IF_ERROR(CheckReleased(key, mode, released));
  } else if (!HasAccess(key, mode)) {
    AddBase(key, mode, &Touch(key, 0));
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
  const size_t saved = undo_.size();
  if (kind != AccessKind::kWriteUnchecked) RETURN_IF_ERROR(Lock(key, kind).status());
  // What the lock has saved is not saved twice.
  KeyAccess& access = undo_.size() > saved ? accesses_.find(key)->second : Touch(key, 0);
  AddBase(key, kind, &access);
  bytes_ += value.size();
  bytes_ -= access.value.size();
  // A key once written checked stays so: the stronger kind carries the write.
  const bool keep = access.op != wire::Op::kNone && access.write_kind == AccessKind::kUpdate;
  if (!keep) access.write_kind = kind;
  access.op = op;
  access.value.assign(value.data(), value.size());
  if (static_cast<uint8_t>(key[0]) == static_cast<uint8_t>(wire::Keyspace::kSystem))
    ++system_writes_;
  return CheckSize();
}

Status Txn::Put(ByteView key, ByteView value, AccessKind kind) {
  return Write(key, wire::Op::kPut, value, kind);
}

Status Txn::Delete(ByteView key, AccessKind kind) {
  return Write(key, wire::Op::kDelete, {}, kind);
}

Status Txn::AddRead(ByteView key) {
  BOREALIS_CHECK(active_);
  if (IsNoKey(key)) return Status::Ok();
  if (HasAccess(key, AccessKind::kRead)) return Status::Ok();
  AddBase(key, AccessKind::kRead, &Touch(key, 0));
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
  constexpr size_t kReadSlot = static_cast<size_t>(AccessKind::kRead) - 1;
  std::vector<std::pair<Bytes, uint8_t>> kept;
  while (undo_.size() > position) {
    Undo undo = std::move(undo_.back());
    undo_.pop_back();
    undo_bytes_ -= undo.bytes();
    if (undo.key.empty()) {
      undo_actions_.back()();
      undo_actions_.pop_back();
      continue;
    }
    // It is gone if it had nothing but a lock that is kept.
    const auto [it, gone] = accesses_.try_emplace(undo.key);
    if (gone) bytes_ += undo.key.size() + kAccessOverheadBytes;
    // A lock is taken for what is there, or is not, and the client may have been told: the lock
    // goes, the knowledge stays.
    uint64_t read_base = it->second.base[kReadSlot];
    for (size_t slot = 0; slot < kReadSlot && RecordsReads() && keep_reads; ++slot) {
      if (it->second.base[slot] < undo.before.base[slot]) {
        read_base = std::min(read_base, it->second.base[slot]);
      }
    }
    bytes_ -= it->second.value.size();
    it->second = std::move(undo.before);
    bytes_ += it->second.value.size();
    if (keep_reads && read_base < it->second.base[kReadSlot])
      it->second.base[kReadSlot] = read_base;
    if (undo.locked != 0 && keep_locks) {
      kept.emplace_back(undo.key, undo.locked);
    } else if (undo.locked != 0) {
      manager_->locks_.Release(owner_.get(), undo.key, static_cast<AccessKind>(undo.locked));
    }
    if (static_cast<uint8_t>(undo.key[0]) == static_cast<uint8_t>(wire::Keyspace::kSystem)) {
      ++system_writes_;
    }
    const bool empty = it->second.op == wire::Op::kNone &&
                       std::all_of(it->second.base.begin(), it->second.base.end(),
                                   [](uint64_t base) { return base == KeyAccess::kNoBase; });
    if (!empty) continue;
    bytes_ -= it->first.size() + kAccessOverheadBytes;
    accesses_.erase(it);
  }
  pending_undo_ = std::min(pending_undo_, undo_.size());
  // A savepoint before them still has to release them.
  for (const auto& [key, locked] : kept) Touch(key, locked);
}

Savepoint Txn::SetSavepoint() {
  return undo_.size();
}

void Txn::RollbackTo(Savepoint savepoint) {
  BOREALIS_CHECK(active_ && savepoint <= undo_.size());
  UndoTo(savepoint, /*keep_locks=*/false, /*keep_reads=*/true);
  statement_start_ = std::min(statement_start_, undo_.size());
  failure_ = FailureKind::kNone;
}

void Txn::ForgetUndo() {
  DropInSlices(LoopOfFiber(), &undo_);
  undo_actions_.clear();
  statement_start_ = pending_undo_ = undo_bytes_ = 0;
}

void Txn::OnUndo(std::function<void()> undo) {
  undo_.emplace_back();
  undo_actions_.push_back(std::move(undo));
}

void Txn::VisitWrites(ByteView start, ByteView end,
                      const std::function<void(ByteView, std::optional<ByteView>)>& visit) const {
  for (auto it = accesses_.lower_bound(start); it != accesses_.end(); ++it) {
    if (!end.empty() && ByteView(it->first) >= end) break;
    if (it->second.op == wire::Op::kPut) visit(it->first, ByteView(it->second.value));
    if (it->second.op == wire::Op::kDelete) visit(it->first, std::nullopt);
  }
}

// ---- end

void Txn::ResolvePending(Version base) {
  if (pending_.empty()) return;
  auto resolve = [&](KeyAccess* access) {
    for (uint64_t& b : access->base) {
      if (b == KeyAccess::kPendingBase) b = base.value();
    }
  };
  for (const Bytes& key : pending_) {
    if (const auto it = accesses_.find(key); it != accesses_.end()) resolve(&it->second);
  }
  for (size_t i = pending_undo_; i < undo_.size(); ++i) resolve(&undo_[i].before);
  pending_.clear();
}

void Txn::Rollback() {
  if (!active_) return;
  if (id_) manager_->storage_->Abandon(id_);
  End(Version());
}

void Txn::End(Version committed) {
  active_ = false;
  manager_->active_.erase(this);
  env::Loop* const loop = LoopOfFiber();
  const bool many = LockTable::HeldKeys(*owner_) > kSlice;
  if (committed > manager_->storage_->local_version()) {
    manager_->Linger(std::exchange(owner_, std::make_unique<LockTable::Owner>()), committed, id_);
  } else if (many) {
    manager_->Release(loop, std::exchange(owner_, std::make_unique<LockTable::Owner>()), committed,
                      id_);
  } else {
    manager_->locks_.ReleaseAll(owner_.get(), committed, id_);
  }
  DropInSlices(loop, &accesses_);
  reads_.Clear();
  statement_reads_.Clear();
  fetched_.Clear();
  statement_fetched_.Clear();
  DropInSlices(loop, &undo_);
  undo_actions_.clear();
  deferred_.reset();
}

void Txn::Cancel() {
  manager_->locks_.Cancel(owner_.get());
}

TxnId Txn::id() {
  if (!id_) id_ = manager_->storage_->NextTxnId();
  return id_;
}

}  // namespace borealis::txn
