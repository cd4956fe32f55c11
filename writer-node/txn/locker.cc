#include "writer-node/txn/locker.h"

#include <algorithm>

#include "common/base/checksum.h"
#include "common/base/io_counts.h"
#include "common/env/loop_lock.h"
#include "common/locks/ranges.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

constexpr size_t kLockBatchKeys = 1024;
// Of one transaction's row locks in one table. They take about 400 bytes each.
constexpr size_t kRowLocksMax = 10'000;

size_t LockCost(ByteView key) {
  return 1 + key.size() / 128;
}

constexpr uint32_t kNameLockBit = 1u << 31;

// The log needs no record of such a lock, because it certifies the name's own row.
bool IsNameLock(TableId id) {
  return (id.value() & kNameLockBit) != 0;
}

}  // namespace

TableId NameLockId(ByteView name_key) {
  return TableId(static_cast<uint32_t>(Hash64(name_key)) | kNameLockBit);
}

Result<locks::LockAnswer> Locker::Ask(std::vector<wire::LockItem> items, wire::LockPolicy policy,
                                      Version snapshot, const std::function<Status()>& meanwhile) {
  env::AssertLoopLock();
  interrupted_ = false;
  const bool of_table = !wire::IsRowLock(items[0].kind);
  std::optional<locks::LockAnswer> answer;
  client_->Acquire(owner_, {std::move(items), policy, snapshot, options_->deadlock_timeout},
                   [this, &answer](locks::LockAnswer given) {
                     answer = std::move(given);
                     if (wakeup_ != nullptr) wakeup_->Notify();
                   });
  if (!answer) CountIo(&IoCounts::lock_requests);
  Status status = answer ? Status::Ok() : meanwhile();
  const bool withdraws = !status.ok();
  if (!answer && !withdraws) status = Await(answer);
  if (!answer || withdraws) {
    client_->Cancel(owner_);
    return status;
  }
  if (answer->outcome == wire::LockOutcome::kGranted) {
    // If no conflicting holder has committed since the snapshot, that is new enough. A newer
    // version would make the next statement wait for the stream.
    const bool unchanged = snapshot && answer->items.empty();
    version_ = std::max(version_, unchanged ? snapshot : answer->version);
    if (of_table) table_version_ = std::max(table_version_, answer->version);
  }
  return *std::move(answer);
}

Status Locker::Await(const std::optional<locks::LockAnswer>& answer) {
  // The trip to the leader is no wait for a lock, and must not end a short lock_timeout.
  constexpr env::Duration kTimeoutMin = std::chrono::milliseconds(50);
  constexpr env::Duration kOutageCheck = std::chrono::milliseconds(250);
  env::Loop& loop = env::CurrentFiberLoop();
  env::FiberEvent wakeup(loop);
  wakeup_ = &wakeup;
  const env::MonotonicTime began = loop.clock().Monotonic();
  const env::Duration timeout = options_->lock_timeout.count() == 0
                                    ? env::Duration::max()
                                    : std::max<env::Duration>(options_->lock_timeout, kTimeoutMin);
  Status status;
  while (!answer && status.ok()) {
    const env::Duration waited = loop.clock().Monotonic() - began;
    if (interrupted_ && !cancelled_) {
      status = Status(Code::kConflict, "the wait for a lock was interrupted");
    } else if (waited >= timeout) {
      status = DeadlineExceeded("canceling statement due to lock timeout");
    } else if (std::min<env::Duration>(waited, client_->outage()) > options_->quorum_wait) {
      status = Unavailable("no leader of the storage members could be reached in time");
    } else if (cancelled_ || wakeup.WaitFor(std::min(kOutageCheck, timeout - waited)).code() ==
                                 Code::kCancelled) {
      status = Cancelled("canceling statement due to user request");
    }
  }
  wakeup_ = nullptr;
  waited_ += loop.clock().Monotonic() - began;
  return status;
}

void Locker::Interrupt() {
  interrupted_ = true;
  if (wakeup_ != nullptr) wakeup_->Notify();
}

void Locker::Cancel() {
  cancelled_ = true;
  if (wakeup_ != nullptr) wakeup_->Notify();
}

void Locker::BeginStatement(bool keeps_cancel) {
  if (!keeps_cancel) cancelled_ = false;
  busy_.clear();
}

// ---- tables

bool Locker::TryWeakLock(TableId table, wire::LockKind kind) {
  const std::optional<Version> granted = client_->TryWeakLock(owner_, table, kind);
  if (!granted) return false;
  version_ = std::max(version_, *granted);
  table_version_ = std::max(table_version_, *granted);
  return true;
}

bool Locker::HoldsTable(TableId table, wire::LockKind kind) const {
  const auto found = tables_.find(table);
  return found != tables_.end() &&
         std::ranges::any_of(found->second.locks, [kind](const locks::TableLock& lock) {
           return (wire::ConflictingKinds(kind) & ~wire::ConflictingKinds(lock.kind)) == 0;
         });
}

void Locker::NoteTable(TableId table, wire::LockKind kind, IndexId rows, Savepoint position,
                       Version known) {
  // A weak lock may be granted without a word from the leader, whose last version can be older than
  // the table's last DDL. Below the certifier's floor that DDL would then look concurrent.
  const Version leader = client_->leader_version();
  const Version granted = wire::IsWeakLock(kind) ? std::max(leader, known) : leader;
  tables_[table].locks.push_back({table, kind, rows, granted});
  taken_.push_back({{wire::TableLockKey(table), kind}, position});
}

bool Locker::HoldsDdlLock(TableId table) const {
  return HoldsTable(table, wire::LockKind::kShareUpdateExclusive) ||
         HoldsTable(table, wire::LockKind::kTableShare);
}

bool Locker::HoldsDdlLock() const {
  return std::ranges::any_of(
      tables_, [this](const auto& t) { return !IsNameLock(t.first) && HoldsDdlLock(t.first); });
}

std::vector<TableId> Locker::TablesWithRowLocks() const {
  std::vector<TableId> tables;
  for (const auto& [id, table] : tables_) {
    if (client_->RowsInUse(id)) tables.push_back(id);
  }
  return tables;
}

void Locker::AddTableLocks(wire::RequestBuilder* request) const {
  for (const auto& [id, table] : tables_) {
    if (IsNameLock(id)) continue;
    for (const locks::TableLock& lock : table.locks) {
      locks::AddTableLock(lock, request);
    }
  }
}

// ---- rows

bool Locker::NeedsRow(ByteView key, wire::LockKind kind, bool protect) {
  const env::MayLockSection section;
  const TableId table = wire::LockedTable(key);
  // Nobody else can lock a row then, and their later snapshots will cover this commit.
  if (HoldsTable(table, wire::LockKind::kExclusive)) return false;
  if (!protect && tables_[table].rows_cost >= kRowLocksMax) {
    SetIncomplete(table);
    return false;
  }
  const bool is_greatest = queued_.empty() || key > queued_.rbegin()->first;
  const auto queued = is_greatest ? queued_.end() : queued_.find(key);
  if (queued != queued_.end() && queued->second >= kind) return false;
  const bool holds_no_row = complete_ && tables_[table].rows_cost == 0;
  return holds_no_row || !client_->Covers(owner_, key, kind);
}

void Locker::SetIncomplete(TableId table) {
  complete_ = false;
  client_->ShowBulkLocks(table);
}

bool Locker::HoldsRow(ByteView key, wire::LockKind kind) const {
  const env::LockedSection locked;
  return client_->Covers(owner_, key, kind) ||
         HoldsTable(wire::LockedTable(key), wire::LockKind::kExclusive);
}

void Locker::Queue(wire::LockItem item, Savepoint position, uint64_t scope, Version snapshot,
                   bool joins_tables) {
  if (queue_.empty() || queue_.back().scope != scope || queue_.back().snapshot != snapshot ||
      (!joins_tables &&
       wire::LockedTable(queue_.back().items[0].key) != wire::LockedTable(item.key))) {
    queue_.push_back({{}, {}, scope, snapshot});
  }
  queued_.insert_or_assign(queued_.end(), item.key, item.kind);
  queue_.back().items.push_back(std::move(item));
  queue_.back().positions.push_back(position);
}

bool Locker::queue_is_full() const {
  return queued_.size() >= kLockBatchKeys;
}

std::vector<RowLockBatch> Locker::TakeQueue() {
  queued_.clear();
  return std::exchange(queue_, {});
}

void Locker::NoteRows(RowLockBatch batch) {
  RowLockBatch beyond_bound;
  TableId id;
  Table* table = nullptr;
  bool is_full = false;
  for (size_t i = 0; i < batch.items.size(); ++i) {
    wire::LockItem& item = batch.items[i];
    if (table == nullptr || id != wire::LockedTable(item.key)) {
      id = wire::LockedTable(item.key);
      table = &tables_[id];
      is_full = table->rows_cost >= kRowLocksMax;
    }
    if (is_full) {
      beyond_bound.items.push_back(std::move(item));
      beyond_bound.positions.push_back(batch.positions[i]);
    } else {
      table->rows_cost += LockCost(item.key);
      taken_.push_back({std::move(item), batch.positions[i], batch.snapshot});
    }
  }
  if (!beyond_bound.items.empty()) Widen(beyond_bound);
}

void Locker::NoteNewKey(ByteView key, Savepoint position) {
  const TableId table = wire::LockedTable(key);
  if (complete_ || tables_[table].rows_cost < kRowLocksMax) return;
  runs_.Add(key, position);
}

// Each row was waited for by itself. Only then is its lock replaced, by one range for each index.
void Locker::Widen(const RowLockBatch& batch) {
  complete_ = false;
  std::map<RangeId, Bytes> before;  // empty for a new range
  for (size_t i = 0; i < batch.items.size(); ++i) {
    const auto& [key, kind] = batch.items[i];
    const auto [at, fresh] = ranges_.try_emplace({Bytes(wire::IndexPrefixOf(key)), kind});
    Range& range = at->second;
    if (fresh) range = {key, key, batch.positions[i]};
    if (!before.contains(at->first)) {
      before[at->first] = fresh ? Bytes() : locks::RangeKey(range.first, range.last);
    }
    if (key < range.first) range.first = key;
    if (key > range.last) range.last = key;
  }
  std::vector<wire::LockItem> replaced = batch.items;
  for (const auto& [id, old] : before) {
    const Bytes wider = locks::RangeKey(ranges_.at(id).first, ranges_.at(id).last);
    if (wider == old) continue;
    client_->HoldRange(owner_, {wider, id.second});
    if (!old.empty()) replaced.push_back({old, id.second});
  }
  client_->Release(owner_, replaced);
}

void Locker::NoteBusy(const std::vector<wire::LockItem>& items) {
  busy_.clear();
  for (const wire::LockItem& item : items) busy_[item.key] |= wire::KindBit(item.kind);
}

bool Locker::IsBusy(ByteView key, wire::LockKind kind) const {
  const auto busy = busy_.find(key);
  return busy != busy_.end() && (busy->second & wire::ConflictingKinds(kind)) != 0;
}

// ---- savepoints

void Locker::DropQueuedFrom(Savepoint position) {
  while (!queue_.empty() && queue_.back().positions.back() >= position) {
    RowLockBatch& batch = queue_.back();
    queued_.erase(batch.items.back().key);
    batch.items.pop_back();
    batch.positions.pop_back();
    if (batch.items.empty()) queue_.pop_back();
  }
}

// Between two statements all locks are granted, so no later one stands before such a position.
void Locker::ReleaseFrom(Savepoint position) {
  DropQueuedFrom(position);
  runs_.ReleaseFrom(position);
  std::vector<wire::LockItem> items;
  std::erase_if(ranges_, [&](const auto& entry) {
    const Range& range = entry.second;
    if (!range.position || *range.position < position) return false;
    items.push_back({locks::RangeKey(range.first, range.last), entry.first.second});
    return true;
  });
  for (; taken_.size() > kept_ && taken_.back().position >= position; taken_.pop_back()) {
    wire::LockItem& item = taken_.back().item;
    Table& table = tables_.at(wire::LockedTable(item.key));
    if (wire::IsRowLock(item.kind)) {
      table.rows_cost -= LockCost(item.key);
    } else {
      table.locks.pop_back();
    }
    items.push_back(std::move(item));
  }
  renewed_ = std::min(renewed_, taken_.size());
  if (!items.empty()) client_->Release(owner_, items);
}

bool Locker::KeepFrom(Savepoint position) {
  DropQueuedFrom(position);
  runs_.ReleaseFrom(position);
  busy_.clear();
  for (auto& [id, range] : ranges_) {
    if (range.position) range.position = std::min(*range.position, position);
  }
  auto it = taken_.rbegin();
  const auto kept = taken_.rend() - static_cast<ptrdiff_t>(kept_);
  for (; it != kept && it->position >= position; ++it) it->position = position;
  return it != taken_.rbegin() || !ranges_.empty();
}

void Locker::KeepAll() {
  kept_ = taken_.size();
  runs_.KeepAll();
  for (auto& [id, range] : ranges_) range.position.reset();
  for (RowLockBatch& batch : queue_) std::ranges::fill(batch.positions, 0);
}

// ---- bases

void Locker::PassLocksToRenewal() {
  for (; renewed_ < taken_.size(); ++renewed_) {
    const Taken& taken = taken_[renewed_];
    if (wire::IsRowLock(taken.item.kind)) renewal_->Add(taken.item, taken.unchanged_from);
  }
}

void Locker::RenewBases() {
  if (!options_->waits || !std::exchange(met_by_renewal_, true)) return;
  if (renewal_ == nullptr) renewal_ = std::make_unique<BaseRenewal>(client_.get());
  PassLocksToRenewal();
  renewal_->Tick();
}

void Locker::PrepareRenewedBases() {
  if (renewal_ != nullptr) PassLocksToRenewal();
}

// An existing key is locked in the mode of its write. So while every key has a lock of its own, a
// put under UPDATE without that lock adds a key. Nobody can take KEY SHARE on a key that is not
// there, so the proof for NO KEY UPDATE covers it. One without any lock is a row id, which no other
// transaction can know.
void Locker::RenewBasesOf(ByteView key, KeyAccess* access) const {
  using enum wire::LockKind;
  const std::optional<wire::LockKind> strongest = renewal_->StrongestLock(key);
  const bool is_new = complete_ && access->op == wire::Op::kPut && strongest != kUpdate &&
                      !HoldsTable(wire::LockedTable(key), kExclusive);
  for (const wire::LockKind kind : {kKeyShare, kShare, kNoKeyUpdate, kUpdate}) {
    uint64_t& base = access->base_of(static_cast<AccessKind>(kind));
    if (base == KeyAccess::kNoBase) continue;
    if (kind != kUpdate || !is_new) {
      base = renewal_->Renewed(key, kind, Version(base)).value();
    } else if (strongest) {
      base = renewal_->Renewed(key, kNoKeyUpdate, Version(base)).value();
    } else {
      base = std::max(base, client_->leader_version().value());
    }
  }
}

}  // namespace borealis::txn
