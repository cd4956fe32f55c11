// A shared commit has the effect of its statements run one after the other, because:
//
// - The host holds the row's lock throughout, and one guest runs at a time, on the row as the one
//   before has left it. No statement locks another key or reads a range.
// - All accesses go into one request, each with its oldest base. So the log accepts it only if it
//   would have accepted each statement at that place, and all commit or none does. The host's lock
//   on the table covers its guests.
// - A guest has read a row that is not committed. It answers from that only if it has changed the
//   row and the group has committed. With any other result, such as no match or a violated
//   constraint, it leaves and waits for the lock again.
// - A proxy resolves a lost commit by its id. Every guest's proxy has the host's id before the
//   request leaves, and if one does not confirm that, nothing is sent.
#include "writer-node/txn/commit_sharing.h"

#include <algorithm>
#include <utility>

#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "writer-node/txn/locker.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

constexpr int kGuestsMax = 256;
// Twice this is below the lowest borealis.transaction_bytes_max.
constexpr size_t kSharedBytesMax = 24u << 10;
// A guest blocks only if it has to ask a member.
constexpr env::Duration kGatherTimeMax = std::chrono::milliseconds(500);
// Nobody waits longer for the proxy of another session. The group fails, and each runs again alone.
constexpr env::Duration kGateTimeMax = std::chrono::seconds(1);

// The host's patience applies to its guests, so only sessions with the same one meet.
Bytes QueueName(Bytes row, const Txn& txn) {
  PutU64(&row, static_cast<uint64_t>(txn.options().quorum_wait.count()));
  return row;
}

Status SharedCommitFailed() {
  return {Code::kConflict, "could not serialize access due to concurrent update"};
}

}  // namespace

struct CommitSharing::Group {
  Group(Txn* txn, Bytes row) : host(txn), id(txn->id()), key(std::move(row)) {}

  Txn* const host;  // valid while a guest is running or merging
  const TxnId id;
  const Bytes key;
  const CommitSharing* running = nullptr;  // the guest whose turn it is
  int open_gates = 0;
  bool merging = false;
  bool failed = false;  // it must not be sent
  bool sealed = false;  // it may have been sent
  std::optional<Result<CommitResult>> outcome;
  env::FiberEvent progress{env::CurrentFiberLoop()};  // wakes the host
  env::FiberEvent decided{env::CurrentFiberLoop()};   // wakes the guests
};

CommitSharing::~CommitSharing() {
  Announce(SharedCommitFailed());
  Leave();
}

std::optional<Bytes> CommitSharing::OnlyRow() const {
  if (txn_.id_ || txn_.feed_.pages || txn_.deferred_ != nullptr || txn_.system_writes_ != 0 ||
      !txn_.guarded_.empty() || !txn_.reads_.ranges().empty() ||
      !txn_.statement_reads_.ranges().empty() || txn_.buffer_->bytes() > kSharedBytesMax ||
      txn_.locker_->lost()) {
    return std::nullopt;
  }
  std::optional<Bytes> row;
  for (WriteBuffer::Cursor own(*txn_.buffer_); own.Next();) {
    const KeyAccess& access = own.access();
    const auto has = [&](AccessKind kind) { return access.base_of(kind) != KeyAccess::kNoBase; };
    if (has(AccessKind::kKeyShare) || has(AccessKind::kShare) || has(AccessKind::kUpdate) ||
        (access.written() && !txn_.WaitsFor(own.key()))) {
      return std::nullopt;
    }
    if (!has(AccessKind::kNoKeyUpdate)) continue;
    if (row || access.op != wire::Op::kPut) return std::nullopt;
    row = own.key();
  }
  return txn_.buffer_->status().ok() ? row : std::nullopt;
}

// ---- guests

void CommitSharing::BeginWait(const Bytes& key) {
  env::AssertLoopLock();
  if (group_ != nullptr || txn_.nested_ > 0 || !txn_.scopes_.auto_commit) return;
  waiting_ = txn_.manager_->sharing_waiters_.emplace(QueueName(key, txn_), this);
}

void CommitSharing::EndWait() {
  if (waiting_) txn_.manager_->sharing_waiters_.erase(*std::exchange(waiting_, std::nullopt));
}

void CommitSharing::Enter() {
  if (!is_guest()) return;
  env::HoldLoopLock();
  if (group_->running != this) return Leave();
  const Txn& host = *group_->host;
  txn_.snapshot_state_ = SnapshotState::kLocal;
  txn_.MoveSnapshot(std::max(
      {host.snapshot_, txn_.snapshot_, txn_.LockVersion(), txn_.manager_->LocalVersion()}));
  txn_.OnUndo([&txn = txn_] {
    if (txn.sharing_ != nullptr) txn.sharing_->Leave();
  });
  const KeyAccess row = host.buffer_->Find(group_->key);
  txn_.buffer_->Change(group_->key, 0, [&row](KeyAccess* access) { *access = row; });
}

bool CommitSharing::Covers(ByteView key, AccessKind mode) const {
  return is_guest() && mode == AccessKind::kNoKeyUpdate && key == group_->key;
}

// OnlyRow() may yield, so it comes first.
bool CommitSharing::Fits() const {
  env::HoldLoopLock();
  return OnlyRow() == group_->key && group_->running == this;
}

void CommitSharing::Leave() {
  if (!is_guest()) return;
  env::HoldLoopLock();
  const std::shared_ptr<Group> group = std::move(group_);
  if (group->running != this) return;
  group->running = nullptr;
  group->progress.Notify();
}

void CommitSharing::MergeIntoHost() const {
  for (WriteBuffer::Cursor own(*txn_.buffer_); own.Next();) {
    const KeyAccess& guest = own.access();
    group_->host->buffer_->Change(own.key(), 0, [&guest](KeyAccess* merged) {
      auto bases = merged->base;
      for (size_t i = 0; i < bases.size(); ++i) bases[i] = std::min(bases[i], guest.base[i]);
      if (guest.written()) *merged = guest;
      merged->base = bases;
    });
  }
}

Result<CommitResult> CommitSharing::CommitAsGuest() {
  if (!Fits()) return SharedCommitFailed();
  Group& group = *group_;
  group.merging = true;
  MergeIntoHost();  // may yield
  group.merging = false;
  ++group.open_gates;
  group.running = nullptr;
  group.progress.Notify();
  CommitGate* const gate = txn_.options_.gate;
  const Status allowed = gate != nullptr ? gate->BeforeCommit(group.id) : Status::Ok();
  group.failed |= !allowed.ok();
  --group.open_gates;
  if (gate != nullptr) group.progress.Notify();
  RETURN_IF_ERROR(allowed);
  const storage_client::WaitTimes::Scope wait(txn_.storage()->wait_times(),
                                              storage_client::WaitCause::kCommit);
  const env::FiberCancelShield shield;
  if (!group.outcome && !group.decided.WaitFor(kGateTimeMax).ok() && !group.sealed) {
    group.failed = true;
    return SharedCommitFailed();
  }
  while (!group.outcome) group.decided.WaitUncancellable();
  if (gate != nullptr) gate->AfterCommit(group.outcome->status());
  txn_.id_ = group.id;
  if (group.outcome->ok()) ++txn_.manager_->counts_.shared_commits;
  return *group.outcome;
}

// ---- the host

void CommitSharing::GatherGuests() {
  env::HoldLoopLock();
  SharingWaiters& waiters = txn_.manager_->sharing_waiters_;
  const std::optional<Bytes> key = waiters.empty() ? std::nullopt : OnlyRow();
  if (!key) return;
  const Bytes queue = QueueName(*key, txn_);
  if (!waiters.contains(queue)) return;
  group_ = std::make_shared<Group>(&txn_, *key);
  hosts_ = true;
  const env::FiberCancelShield shield;
  const env::Clock& clock = env::CurrentFiberLoop().clock();
  const env::MonotonicTime deadline = clock.Monotonic() + kGatherTimeMax;
  for (int guests = 0; guests < kGuestsMax && txn_.buffer_->bytes() <= kSharedBytesMax; ++guests) {
    const auto oldest = waiters.lower_bound(queue);
    if (oldest == waiters.end() || oldest->first != queue) return;
    CommitSharing& guest = *oldest->second;
    guest.EndWait();
    guest.group_ = group_;
    group_->running = &guest;
    guest.txn_.locker_->Interrupt();
    while (group_->running != nullptr) {
      const env::Duration left = std::max(deadline - clock.Monotonic(), env::Duration());
      if (group_->progress.WaitFor(left).ok()) continue;
      while (group_->merging) group_->progress.WaitUncancellable();
      group_->running = nullptr;
      return;
    }
  }
}

Status CommitSharing::AwaitGates() {
  if (!hosts_) return Status::Ok();
  env::HoldLoopLock();
  const env::FiberCancelShield shield;
  while (group_->open_gates > 0 && !group_->failed) {
    if (!group_->progress.WaitFor(kGateTimeMax).ok()) group_->failed = true;
  }
  group_->sealed = !group_->failed;
  if (group_->sealed) return Status::Ok();
  txn_.conflict_.reset();
  txn_.failure_ = FailureKind::kSerialization;
  return SharedCommitFailed();
}

void CommitSharing::Announce(const Result<CommitResult>& outcome) {
  if (!hosts_) return;
  env::HoldLoopLock();
  if (group_->outcome) return;
  group_->outcome = outcome;
  group_->decided.NotifyAll();
}

// ---- Txn

void Txn::ShareCommit(bool shares) {
  shares = shares && waits() && options_.isolation == Isolation::kReadCommitted;
  sharing_ = shares ? std::make_unique<CommitSharing>(this) : nullptr;
}

Result<CommitResult> Txn::CommitAsGuest() {
  env::HoldLoopLock();
  Result<CommitResult> result = sharing_->CommitAsGuest();
  conflict_.reset();
  if (result.code() == Code::kConflict) failure_ = FailureKind::kSerialization;
  if (result.ok()) OnCommitted(*result);
  End(Version());
  return result;
}

}  // namespace borealis::txn
