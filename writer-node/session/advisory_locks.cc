#include "writer-node/session/advisory_locks.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/env/loop_lock.h"

namespace borealis::session {
namespace {

using sql::SqlResult;
using sql::SqlStatus;
using storage_client::Storage;

// Objects begin with what they are, so that other kinds of locks can join.
constexpr uint8_t kAdvisory = 1;
// An unlock that takes longer goes on without its session.
constexpr storage_client::Milliseconds kReleaseWait{2000};

}  // namespace

AdvisoryLocks::Name AdvisoryLocks::NameOf(const sql::AdvisoryLock& lock) const {
  Name name;
  PutU8(&name.object, kAdvisory);
  PutU8(&name.object, lock.two_keys ? 2 : 1);  // pg_advisory_lock(0, 1) is not pg_advisory_lock(1)
  PutU64(&name.object, static_cast<uint64_t>(lock.key));
  if (database_ != catalog::kDefaultDatabaseOid) PutU32(&name.object, database_);
  name.shared = lock.shared;
  return name;
}

sql::AdvisoryLock AdvisoryLocks::Parse(ByteView object, catalog::Oid* database) {
  ByteReader in(object);
  in.U8();
  sql::AdvisoryLock lock;
  lock.two_keys = in.U8() == 2;
  lock.key = static_cast<int64_t>(in.U64());
  *database = in.left() > 0 ? in.U32() : catalog::kDefaultDatabaseOid;
  return lock;
}

void AdvisoryLocks::Count(const sql::AdvisoryLock& lock, const Name& name, Held* held) {
  if (!lock.of_transaction) {
    ++held->of_session;
    return;
  }
  ++held->of_transaction;
  of_transaction_.push_back(name);
}

SqlResult<bool> AdvisoryLocks::Lock(const sql::AdvisoryLock& lock,
                                    storage_client::Milliseconds quorum_wait,
                                    const Interruptible& run) {
  used_ = true;
  const Name name = NameOf(lock);
  if (const auto held = held_.find(name); held != held_.end()) {
    Count(lock, name, &held->second);
    return true;
  }
  Storage::LockRequest request;
  request.session = session_;
  request.object = name.object;
  request.mode = lock.shared ? wire::LockMode::kShared : wire::LockMode::kExclusive;
  request.wait = lock.wait;
  Result<Storage::LockAnswer> answer = Cancelled("");
  waiting_ = true;
  const SqlStatus interrupted = run([&] { answer = storage_->AcquireLock(request, quorum_wait); });
  waiting_ = false;
  const bool is_held = answer.ok() && answer->state == wire::LockState::kHeld;
  if (!interrupted.ok()) {
    if (is_held) Release({answer->lock}, /*wait=*/false);  // granted in the same moment
    return interrupted;
  }
  if (!answer.ok()) return sql::FromStatus(answer.status());
  if (is_held) {
    Held& held = held_[name];
    held.lock = answer->lock;
    Count(lock, name, &held);
    return true;
  }
  if (answer->state == wire::LockState::kFull) {
    return SqlStatus("53200", "too many advisory locks are held in this cluster");
  }
  if (!lock.wait) return false;
  SqlStatus deadlock("40P01", "deadlock detected");
  deadlock.set_detail("Sessions wait for each other's advisory locks.");
  return deadlock;
}

void AdvisoryLocks::Settle(std::map<Name, Held>::iterator held, std::vector<TxnId>* free) {
  if (held->second.of_session + held->second.of_transaction > 0) return;
  free->push_back(held->second.lock);
  held_.erase(held);
}

void AdvisoryLocks::Release(const std::vector<TxnId>& locks, bool wait) {
  if (locks.empty()) return;
  storage_->ReleaseLocks(locks, wait ? kReleaseWait : storage_client::Milliseconds(0));
}

bool AdvisoryLocks::Unlock(const sql::AdvisoryLock& lock) {
  const auto held = held_.find(NameOf(lock));
  if (held == held_.end() || held->second.of_session == 0) return false;
  std::vector<TxnId> free;
  --held->second.of_session;
  Settle(held, &free);
  Release(free, true);
  return true;
}

void AdvisoryLocks::UnlockAll(bool wait) {
  std::vector<TxnId> free;
  for (auto it = held_.begin(); it != held_.end();) {
    const auto held = it++;
    held->second.of_session = 0;
    Settle(held, &free);
  }
  Release(free, wait);
}

void AdvisoryLocks::RollbackTo(Mark mark) {
  if (of_transaction_.size() <= mark) return;
  env::HoldLoopLock();
  std::vector<TxnId> free;
  while (of_transaction_.size() > mark) {
    const auto held = held_.find(of_transaction_.back());
    of_transaction_.pop_back();
    BOREALIS_CHECK(held != held_.end() && held->second.of_transaction > 0);
    --held->second.of_transaction;
    Settle(held, &free);
  }
  Release(free, true);
}

bool AdvisoryLocks::HoldsAnyForSession() const {
  return std::ranges::any_of(held_, [](const auto& held) { return held.second.of_session > 0; });
}

}  // namespace borealis::session
