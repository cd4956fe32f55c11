// Declares the state of the statement that a session runs: its times, and why it has to stop.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>

#include "common/env/fiber.h"
#include "common/sql/io.h"
#include "writer-node/session/transaction.h"

namespace borealis::session {

// Returns the time as a timestamptz.
inline int64_t SqlMicros(env::WallTime time) {
  return time.time_since_epoch().count() - sql::kPostgresEpochMicros;
}

// Stands for each of the client's statements in turn. Used by the session's fiber; other fibers may
// call Cancel() and Terminate(). Whoever waits for event() must hold the loop lock from its
// last check for a cancellation on.
class RunningStatement {
 public:
  // Borrows the loop and the block, whose transaction it wakes from waits for locks.
  // `termination_reason` returns the error of a session that was terminated.
  RunningStatement(env::Loop* loop, TransactionBlock* block,
                   std::function<sql::SqlStatus()> termination_reason);

  // A timeout of 0 is none.
  void Begin(std::chrono::milliseconds timeout);
  // Returns how long it took.
  env::Duration End();
  bool running() const { return running_; }

  // These describe the last statement until the next one begins.
  env::WallTime started() const { return started_; }
  env::MonotonicTime began() const { return began_; }
  env::Duration Elapsed() const { return loop_.clock().Monotonic() - began_; }
  // Returns when a statement last began or ended.
  env::WallTime state_changed() const { return state_changed_; }

  // Stops the statement with 57014, if one is running.
  void Cancel() { Interrupt(Reason::kUser); }
  // Stops the statement and all later ones with the termination reason.
  void Terminate();
  // Does the same from the session's own fiber, and makes the next error the session's last.
  void MakeFatal();
  bool terminating() const { return terminating_; }
  bool cancelled() const { return reason_ != Reason::kNone; }
  // Returns whether an error has to end the session.
  bool fatal() const { return reason_ == Reason::kTerminate; }
  // Returns 57014 or 57P01 once the statement was cancelled. Never waits.
  sql::SqlStatus CancelStatus() const;
  // Returns the statement's own error, or CancelStatus() if it failed because it was cancelled.
  sql::SqlStatus Explain(sql::SqlStatus status) const;

  // Returns an event that is notified at least whenever the statement is cancelled.
  env::FiberEvent& event() { return event_; }
  // Runs a call that waits in a fiber of its own, until it returns or the statement is cancelled or
  // waits longer than `lock_timeout` (0: no limit).
  sql::SqlStatus RunInterruptible(const std::function<void()>& call,
                                  std::chrono::milliseconds lock_timeout);

 private:
  enum class Reason : uint8_t { kNone, kUser, kTimeout, kTerminate };

  void Interrupt(Reason reason);

  env::Loop& loop_;
  TransactionBlock& block_;
  const std::function<sql::SqlStatus()> termination_reason_;
  bool running_ = false;
  bool terminating_ = false;
  std::atomic<Reason> reason_ = Reason::kNone;
  env::FiberEvent event_;
  env::TimerId timer_ = env::TimerId::kNone;
  env::WallTime started_;
  env::MonotonicTime began_;
  env::WallTime state_changed_;
};

}  // namespace borealis::session
