#include "writer-node/session/audit/lock_wait_log.h"

#include <algorithm>
#include <utility>

#include "common/env/loop_lock.h"
#include "writer-node/session/audit/log_text.h"
#include "writer-node/session/audit/session_log.h"
#include "writer-node/session/session_manager.h"

namespace borealis::session {
namespace {

constexpr int kSamplesPerTimeout = 10;
constexpr env::Duration kLockSamplePeriodMin = std::chrono::milliseconds(5);

env::Duration DeadlockTimeoutOf(const Settings& settings) {
  return std::chrono::milliseconds(settings.Int(SettingId::kDeadlockTimeout));
}

}  // namespace

LockWaitLog::~LockWaitLog() {
  if (timer_ != env::TimerId::kNone) loop_->Cancel(timer_);
}

void LockWaitLog::BeginStatement() {
  const env::MayLockSection section;
  if (!session_.settings.Bool(SettingId::kLogLockWaits) || timer_ != env::TimerId::kNone) return;
  loop_ = &env::CurrentFiberLoop();
  SampleLater();
}

void LockWaitLog::EndStatement() {
  if (timer_ == env::TimerId::kNone) return;
  loop_->Cancel(std::exchange(timer_, env::TimerId::kNone));
  EndWait();
}

// The timer is on the session's own loop, so it runs only while the session's fiber is suspended.
void LockWaitLog::SampleLater() {
  const env::Duration period = DeadlockTimeoutOf(session_.settings) / kSamplesPerTimeout;
  timer_ = loop_->RunAfter(std::max(period, kLockSamplePeriodMin), [this] { Sample(); });
}

void LockWaitLog::Sample() {
  SampleLater();
  const txn::Txn* txn = session_.block.lock_holder();
  const bool waits = (txn != nullptr && txn->waits_for_lock()) || session_.locks.waiting();
  const env::Duration earlier = txn != nullptr ? txn->lock_wait() : env::Duration();
  if (!waits || (wait_ && wait_->earlier != earlier)) EndWait();
  if (!waits) return;
  const env::MonotonicTime now = loop_->clock().Monotonic();
  if (!wait_) wait_ = Wait{now, earlier};
  if (wait_->logged || now - wait_->since < DeadlockTimeoutOf(session_.settings)) return;
  wait_->logged = true;
  Log("still waiting for a lock");
}

void LockWaitLog::EndWait() {
  if (wait_ && wait_->logged) Log("lock wait ended");
  wait_.reset();
}

void LockWaitLog::Log(std::string_view message) const {
  const env::Duration waited = loop_->clock().Monotonic() - wait_->since;
  AuditLogger(session_).Info(message,
                             {{"connection", ConnectionIdOf(session_)},
                              {"user", NameForLog(session_.client.user)},
                              {"database", NameForLog(session_.client.database)},
                              {"pid", session_.client.pid},
                              {"duration", waited},
                              {"statement", LongField(session_.activity.last_query()).first()}});
}

}  // namespace borealis::session
