// What SQL functions ask of the session (sql::SessionContext). They may run without the loop lock,
// so a method that uses more than the session's own, unchanging state takes it first.
#include <algorithm>
#include <cctype>
#include <cmath>
#include <cstdlib>
#include <cstring>

#include "common/env/loop_lock.h"
#include "writer-node/session/session_functions.h"

namespace borealis::session {

std::string SessionFunctions::WriterName() {
  return manager_->options().writer_name;
}

// Drivers read the number up to the first character that is no digit or point, and switch features
// by it.
std::string SessionFunctions::ServerVersion() {
  return "15.0 (Borealis " + manager_->options().software_version + ")";
}

std::string SessionFunctions::VersionText() {
  return "PostgreSQL 15.0 (Borealis " + manager_->options().software_version +
         ") on x86_64-linux, compiled by gcc, 64-bit";
}

int64_t SessionFunctions::TransactionTimestamp() {
  return SqlMicros(block_.state() == TransactionBlock::State::kIdle ? session_.statement.started()
                                                                    : block_.started());
}

int64_t SessionFunctions::StatementTimestamp() {
  return SqlMicros(session_.statement.started());
}

int64_t SessionFunctions::ClockTimestamp() {
  return SqlMicros(services_.loop->clock().Wall());
}

uint64_t SessionFunctions::RandomBits() {
  return seeded_random_ != nullptr ? seeded_random_->U64() : services_.random->U64();
}

void SessionFunctions::SetSeed(double seed) {
  uint64_t bits;
  std::memcpy(&bits, &seed, sizeof bits);
  seeded_random_ = std::make_unique<env::SeededRandom>(bits);
}

sql::SqlStatus SessionFunctions::Sleep(double seconds) {
  env::HoldLoopLock();
  if (std::isnan(seconds) || seconds <= 0) return {};
  const auto micros = static_cast<int64_t>(std::min(seconds, 1e9) * 1e6);
  const env::MonotonicTime end = services_.loop->clock().Monotonic() + env::Duration(micros);
  while (true) {
    SQL_RETURN_IF_ERROR(session_.statement.CancelStatus());
    const env::Duration left = end - services_.loop->clock().Monotonic();
    if (left.count() <= 0) return {};
    (void)session_.statement.event().WaitFor(left).ok();
    if (env::FiberCancelled())
      return {"57P01", "terminating connection due to administrator command"};
  }
}

// ---------------------------------------------------------------------------------- transactions

sql::SqlResult<std::optional<int64_t>> SessionFunctions::CurrentXactId(bool assign) {
  env::HoldLoopLock();
  txn::Txn* txn = block_.txn();
  if (txn == nullptr) return std::optional<int64_t>();
  const TxnId id = assign ? txn->id() : txn->id_if_assigned();
  if (!id) return std::optional<int64_t>();
  SQL_ASSIGN_OR_RETURN_BASE(int64_t packed, txn::PackXactId(id));
  return std::optional<int64_t>(packed);
}

sql::SqlResult<std::optional<std::string>> SessionFunctions::XactStatus(int64_t xact_id) {
  env::HoldLoopLock();
  Result<TxnId> id = txn::UnpackXactId(xact_id);
  if (!id.ok())
    return SqlStatus("22023", "transaction ID " + std::to_string(xact_id) + " is not valid");
  if (block_.txn() != nullptr && block_.txn()->id_if_assigned() == *id) {
    return std::optional<std::string>("in progress");
  }
  const std::chrono::milliseconds wait(settings_.Int(SettingId::kQuorumWait));
  const Result<wire::Verdict> found = services_.txns->storage()->Inquire(*id, wait);
  if (found.code() == Code::kNotFound) {
    return SqlStatus("22023", "transaction ID " + std::to_string(xact_id) + " is in the future");
  }
  SQL_ASSIGN_OR_RETURN_BASE(wire::Verdict verdict, found);
  switch (verdict.kind) {
    case wire::VerdictKind::kUnseen:
      return std::optional<std::string>("in progress");
    case wire::VerdictKind::kAccepted:
      return std::optional<std::string>("committed");
    case wire::VerdictKind::kConflict:
    case wire::VerdictKind::kAborted:
    case wire::VerdictKind::kFenced:
    case wire::VerdictKind::kMalformed:
      return std::optional<std::string>("aborted");
    default:
      return std::optional<std::string>();  // too old to be known
  }
}

// -------------------------------------------------------------------------------- advisory locks

sql::SqlResult<bool> SessionFunctions::LockAdvisory(const sql::AdvisoryLock& lock) {
  env::HoldLoopLock();
  const std::chrono::milliseconds timeout(settings_.Int(SettingId::kLockTimeout));
  return session_.locks.Lock(lock, std::chrono::milliseconds(settings_.Int(SettingId::kQuorumWait)),
                             [&](const std::function<void()>& call) {
                               return session_.statement.RunInterruptible(call, timeout);
                             });
}

sql::SqlResult<bool> SessionFunctions::UnlockAdvisory(const sql::AdvisoryLock& lock) {
  env::HoldLoopLock();
  if (session_.locks.Unlock(lock)) return true;
  session_.runner.Warn("01000", std::string("you don't own a lock of type ") +
                                    (lock.shared ? "ShareLock" : "ExclusiveLock"));
  return false;
}

sql::SqlStatus SessionFunctions::UnlockAllAdvisory() {
  env::HoldLoopLock();
  session_.locks.UnlockAll();
  return {};
}

}  // namespace borealis::session
