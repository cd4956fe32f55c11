#include <utility>

#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "common/locks/client.h"
#include "writer-node/spill/workspace.h"
#include "writer-node/txn/in_slices.h"
#include "writer-node/txn/local_tables.h"
#include "writer-node/txn/locker.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

constexpr uint8_t kWriterRowFormat = 1;
constexpr int kSequenceBits = 39;
constexpr int kIncarnationBits = 24;

Bytes WriterKey(Incarnation incarnation) {
  Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kSystem, kWritersTable, IndexId(1));
  PutU64BE(&key, incarnation.value());
  return key;
}

}  // namespace

TxnManager::TxnManager(storage_client::Storage* storage, buffer_pool::Reader* reader,
                       SnapshotLimits limits)
    : storage_(storage),
      local_tables_(std::make_unique<LocalTables>(reader)),
      reader_(local_tables_.get()),
      workspace_(spill::Workspace::InMemory()),
      limits_(limits) {
  storage_->AddObserver(this);
  storage_->SetReadFloor([this](env::MonotonicTime now) { return ReadFloor(now); });
}

TxnManager::~TxnManager() {
  *alive_ = false;
  storage_->SetReadFloor(nullptr);
  storage_->RemoveObserver(this);
  for (Lingering& lingering : lingering_) {
    if (lingering.loop != nullptr) lingering.loop->Cancel(lingering.timer);
    locks_.ReleaseAll(lingering.owner.get(), lingering.version, lingering.txn);
  }
}

std::unique_ptr<Txn> TxnManager::Begin(const TxnOptions& options) {
  return std::unique_ptr<Txn>(new Txn(this, options));
}

void TxnManager::Linger(std::unique_ptr<LockTable::Owner> owner, Version version,
                        const TxnId& txn) {
  lingering_.push_back({version, txn, std::move(owner)});
  if (!env::InFiber()) return;
  auto it = std::prev(lingering_.end());
  it->loop = &env::CurrentFiberLoop();
  it->timer = it->loop->RunAfter(kLockLingerMax, [this, it] {
    Lingering done = std::move(*it);
    lingering_.erase(it);
    Release(done.loop, std::move(done.owner), done.version, done.txn);
  });
}

void TxnManager::Release(env::Loop* loop, std::unique_ptr<LockTable::Owner> owner,
                         Version committed, const TxnId& txn) {
  if (LockTable::HeldKeys(*owner) <= kSlice) return locks_.ReleaseAll(owner.get(), committed, txn);
  InSlices(loop, [this, alive = alive_, committed, txn,
                  owner = std::shared_ptr<LockTable::Owner>(std::move(owner))] {
    return *alive && locks_.ReleaseSome(owner.get(), committed, txn, kSlice);
  });
}

// The stream counts a version before its observers have applied it. Only a fiber that runs without
// the lock could notice that, so it gets the end of the last batch instead.
Version TxnManager::LocalVersion() const {
  if (!env::LoopLockReleased()) return storage_->local_version();
  if (const Version applied(applied_.load(std::memory_order_acquire)); applied) return applied;
  return storage_->local_version();
}

void TxnManager::OnGap(Version new_base) {
  env::PauseOtherLoops();  // the catalog hears of the gap after this
  OnAdvanced(new_base);
}

void TxnManager::OnAdvanced(Version up_to) {
  applied_.store(up_to.value(), std::memory_order_release);
  for (auto it = lingering_.begin(); it != lingering_.end();) {
    if (it->version > up_to) {
      ++it;
      continue;
    }
    Lingering done = std::move(*it);
    it = lingering_.erase(it);
    if (done.loop != nullptr) done.loop->Cancel(done.timer);
    Release(done.loop, std::move(done.owner), done.version, done.txn);
  }
}

Status TxnManager::RegisterWriter(std::chrono::milliseconds timeout) {
  // A new leader waits for every live writer to declare its locks, so this one must be connected.
  storage_->lock_client();
  TxnOptions options;
  options.quorum_wait = timeout;
  auto txn = Begin(options);
  txn->BeginStatement({.start_local = true});
  Bytes value;
  PutU8(&value, kWriterRowFormat);
  value += storage_->writer_name();
  RETURN_IF_ERROR(txn->Put(WriterKey(storage_->incarnation()), value, AccessKind::kUpdate));
  // The key is this incarnation's alone: a conflict could only be with itself.
  RETURN_IF_ERROR(txn->Commit().status());
  writer_names_[storage_->incarnation()] = storage_->writer_name();
  return Status::Ok();
}

std::string TxnManager::WriterName(Incarnation incarnation) {
  if (incarnation == storage_->incarnation()) return storage_->writer_name();
  auto known = writer_names_.find(incarnation);
  if (known != writer_names_.end()) return known->second;
  auto value = reader_->Get(storage_->local_version(), WriterKey(incarnation));
  if (!value.ok() || !value->has_value()) return "";
  const Bytes& row = **value;
  if (row.empty() || static_cast<uint8_t>(row[0]) != kWriterRowFormat) return "";
  return writer_names_[incarnation] = row.substr(1);
}

void TxnManager::AwaitWriters() {
  constexpr env::Duration kWaitMax = std::chrono::milliseconds(1500);
  locks::Client* const client = storage_->lock_client();
  if (client == nullptr) return;
  const env::FiberPromise<bool> promise(env::CurrentFiberLoop());
  env::FiberFuture<bool> heard = promise.future();
  const uint64_t list = client->AwaitWriters([promise](const auto&) { promise.Set(true); });
  if (!heard.GetFor(kWaitMax).ok()) client->CancelList(list);
}

Version TxnManager::OldestSnapshot() const {
  env::PauseOtherLoops();
  Version oldest = storage_->local_version();
  for (const Txn* txn : active_) {
    if (txn->snapshot_too_old_) continue;
    // Members judge a base exactly only while it is not below the horizon.
    const uint64_t base = txn->buffer_->oldest_base();
    const uint64_t local = storage_->local_version().value();
    if (base < oldest.value() &&
        (limits_.versions_max == 0 || local - base <= limits_.versions_max)) {
      oldest = Version(base);
    }
    if (txn->outer_snapshot_) oldest = std::min(oldest, txn->outer_snapshot_);
    if (!txn->has_snapshot()) continue;
    oldest = std::min(oldest, txn->held_snapshot_);
  }
  return oldest;
}

Version TxnManager::ReadFloor(env::MonotonicTime now) {
  env::PauseOtherLoops();
  const uint64_t local = storage_->local_version().value();
  for (Txn* txn : active_) {
    if (txn->locker_ != nullptr) txn->locker_->RenewBases();
    if (!txn->has_snapshot()) continue;
    if (!txn->held_since_) txn->held_since_ = now;
    const bool old = !txn->snapshot_ageless_ && limits_.age_max.count() > 0 &&
                     now - *txn->held_since_ >= limits_.age_max;
    const bool behind =
        limits_.versions_max > 0 && txn->held_snapshot_.value() + limits_.versions_max < local;
    // Its reads fail from here on, so the versions that only it needs may go. A commit that reads
    // no more is still decided by certification.
    txn->snapshot_too_old_ |= old || behind;
  }
  return OldestSnapshot();
}

Result<int64_t> PackXactId(const TxnId& id) {
  if (id.incarnation.value() >> kIncarnationBits != 0 || id.sequence >> kSequenceBits != 0) {
    return ResourceExhausted("transaction id " + id.ToString() + " does not fit a 64-bit xact id");
  }
  return static_cast<int64_t>((id.incarnation.value() << kSequenceBits) | id.sequence);
}

Result<TxnId> UnpackXactId(int64_t xact_id) {
  const uint64_t value = static_cast<uint64_t>(xact_id);
  const TxnId id{Incarnation(value >> kSequenceBits), value & ((uint64_t{1} << kSequenceBits) - 1)};
  if (xact_id <= 0 || !id || id.sequence == 0) {
    return InvalidArgument("invalid transaction id " + std::to_string(xact_id));
  }
  return id;
}

}  // namespace borealis::txn
