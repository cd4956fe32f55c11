#include "writer-node/session/running_statement.h"

#include "common/env/loop_lock.h"
#include "common/sql/sqlstate.h"

namespace borealis::session {

RunningStatement::RunningStatement(env::Loop* loop, TransactionBlock* block,
                                   std::function<sql::SqlStatus()> termination_reason)
    : loop_(*loop),
      block_(*block),
      termination_reason_(std::move(termination_reason)),
      event_(*loop),
      state_changed_(loop->clock().Wall()) {}

void RunningStatement::Begin(std::chrono::milliseconds timeout) {
  running_ = true;
  reason_ = terminating_ ? Reason::kTerminate : Reason::kNone;
  started_ = state_changed_ = loop_.clock().Wall();
  began_ = loop_.clock().Monotonic();
  if (timeout.count() == 0) return;
  const env::LockedSection locked;
  timer_ = loop_.RunAfter(timeout, [this] {
    env::PauseOtherLoops();
    timer_ = env::TimerId::kNone;
    Interrupt(Reason::kTimeout);
  });
}

env::Duration RunningStatement::End() {
  running_ = false;
  // The next simple query may be planned before it begins.
  if (!fatal()) reason_ = Reason::kNone;
  if (timer_ != env::TimerId::kNone) loop_.Cancel(std::exchange(timer_, env::TimerId::kNone));
  const env::Duration took = Elapsed();
  state_changed_ = started_ + took;
  return took;
}

// The first reason counts, but termination overrides the others.
void RunningStatement::Interrupt(Reason reason) {
  env::PauseOtherLoops();
  if (!running_) return;
  if (!cancelled() || reason == Reason::kTerminate) reason_ = reason;
  event_.NotifyAll();
  if (block_.lock_holder() != nullptr) block_.lock_holder()->Cancel();
}

void RunningStatement::Terminate() {
  env::PauseOtherLoops();
  terminating_ = true;
  Interrupt(Reason::kTerminate);
}

void RunningStatement::MakeFatal() {
  terminating_ = true;
  reason_ = Reason::kTerminate;
}

sql::SqlStatus RunningStatement::CancelStatus() const {
  switch (reason_) {
    case Reason::kNone:
      return {};
    case Reason::kUser:
      return {sql::sqlstate::kQueryCanceled, "canceling statement due to user request"};
    case Reason::kTimeout:
      return {sql::sqlstate::kQueryCanceled, "canceling statement due to statement timeout"};
    case Reason::kTerminate:
      return termination_reason_();
  }
  return {};
}

sql::SqlStatus RunningStatement::Explain(sql::SqlStatus status) const {
  if (status.ok() || status.sqlstate() != sql::sqlstate::kQueryCanceled) return status;
  sql::SqlStatus why = CancelStatus();
  return why.ok() ? status : why;
}

sql::SqlStatus RunningStatement::RunInterruptible(const std::function<void()>& call,
                                                  std::chrono::milliseconds lock_timeout) {
  env::AssertLoopLock();
  const env::MonotonicTime end = loop_.clock().Monotonic() + lock_timeout;
  bool done = false;
  env::FiberGroup fibers(loop_);
  fibers.Spawn("interruptible", [&] {
    call();
    done = true;
    event_.NotifyAll();
  });
  sql::SqlStatus why;
  while (!done && why.ok()) {
    if (why = CancelStatus(); !why.ok()) break;
    if (lock_timeout.count() == 0) {
      if (!event_.Wait().ok()) why = {sql::sqlstate::kAdminShutdown, "the writer is stopping"};
      continue;
    }
    const env::Duration left = end - loop_.clock().Monotonic();
    const bool late = left.count() <= 0 || event_.WaitFor(left).code() == Code::kDeadlineExceeded;
    if (late && !done) {
      why = {sql::sqlstate::kLockNotAvailable, "canceling statement due to lock timeout"};
    }
  }
  if (!done) fibers.CancelAll();
  fibers.Wait();
  return why;
}

}  // namespace borealis::session
