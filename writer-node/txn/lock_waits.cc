// Asks for a transaction's locks, uses the time until the answer, and turns refusals into failures.
#include <algorithm>

#include "writer-node/txn/commit_sharing.h"
#include "writer-node/txn/locker.h"
#include "writer-node/txn/txn.h"

namespace borealis::txn {
namespace {

using storage_client::WaitCause;
using storage_client::WaitTimes;
using wire::LockKind;
using wire::LockOutcome;
using wire::LockPolicy;

// An answer does not say whether the request was queued. That shows in a row that has changed, or
// in the time that it took.
void BookWait(WaitTimes::Scope* wait, const wire::LockItem* only_item,
              const Result<locks::LockAnswer>& answer, HotRows* hot_rows) {
  constexpr env::Duration kTripMax = std::chrono::milliseconds(100);
  const bool granted = answer.ok() && answer->outcome == LockOutcome::kGranted;
  const bool changed = granted && !answer->items.empty();
  const env::Duration time = wait->elapsed();
  if (answer.ok() && !changed && time < kTripMax) return wait->set_cause(WaitCause::kLockRequest);
  const wire::LockItem* const item = changed ? answer->items.data() : only_item;
  if (item != nullptr && wire::IsRowLock(item->kind)) hot_rows->Add(item->key, {1, time});
}

}  // namespace

ConflictInfo ConflictOn(const wire::LockItem& item) {
  ConflictInfo info;
  info.prefix = wire::ParseKeyPrefix(item.key).value_or(
      wire::KeyPrefix{wire::Keyspace::kUser, wire::LockedTable(item.key), IndexId()});
  info.key = item.key;
  info.lock = item.kind;
  if (wire::IsRowLock(item.kind)) info.mine = static_cast<AccessKind>(item.kind);
  return info;
}

// Returns the answer unless it ends the statement.
Result<locks::LockAnswer> Txn::Ask(std::vector<wire::LockItem> items, LockPolicy policy,
                                   Version snapshot) {
  const wire::LockItem first = items[0];
  const bool alone = items.size() == 1;
  const bool was_guest = sharing_ != nullptr && sharing_->is_guest();
  const bool one_table = std::ranges::all_of(items, [&](const wire::LockItem& item) {
    return wire::LockedTable(item.key) == wire::LockedTable(first.key);
  });
  const bool confirms = confirms_ && shortcut_ == Shortcut::kLockedRows && has_snapshot() &&
                        wire::IsRowLock(first.kind) && InRestartScope();
  const std::vector<wire::LockItem> unconfirmed = confirms ? items : std::vector<wire::LockItem>();
  const env::LockedSection locked;
  std::optional<WaitTimes::Scope> wait;
  const auto meanwhile = [&]() -> Status {
    if (confirms) {
      RETURN_IF_ERROR(TakeConfirmingRound());
      ASSIGN_OR_RETURN(const bool current, ConfirmReads());
      if (!current) return {Code::kConflict, kConcurrentUpdate};
    }
    wait.emplace(storage()->wait_times(), WaitCause::kLockHolder);
    if (sharing_ != nullptr && alone && first.kind == LockKind::kNoKeyUpdate && InRestartScope()) {
      sharing_->BeginWait(first.key);
    }
    return Status::Ok();
  };
  Result<locks::LockAnswer> answer =
      locker_->Ask(std::move(items), policy, snapshot, std::cref(meanwhile));
  if (wait) BookWait(&*wait, alone ? &first : nullptr, answer, &manager_->hot_rows_);
  if (sharing_ != nullptr) {
    sharing_->EndWait();
    if (!was_guest && answer.code() != Code::kConflict) sharing_->Leave();
  }
  // Outdated rows may have led to the wrong locks, which must be neither awaited nor kept.
  if (confirms && !answer.ok()) locker_->ReleaseUnnoted(unconfirmed);
  // It runs again as a guest, or at the version of its round.
  if (answer.code() == Code::kConflict) return StaleStatement();
  if (answer.code() == Code::kCancelled) {
    return Fail(FailureKind::kCancelled, Code::kCancelled, answer.status().message());
  }
  if (answer.code() == Code::kDeadlineExceeded) {
    conflict_ = one_table ? ConflictOn(first) : ConflictInfo();
    return Fail(FailureKind::kLockNotAvailable, Code::kResourceExhausted,
                answer.status().message());
  }
  if (!answer.ok() || answer->outcome != LockOutcome::kDeadlock) return answer;
  conflict_ = answer->items.empty() ? ConflictInfo() : ConflictOn(answer->items[0]);
  conflict_->cycle = answer->cycle;
  return Fail(FailureKind::kDeadlock, Code::kConflict, "deadlock detected");
}

}  // namespace borealis::txn
