// Logs the waits for locks that last longer than deadlock_timeout, if log_lock_waits is on.
#pragma once

#include <optional>

#include "common/env/loop.h"
#include "writer-node/session/session_parts.h"

namespace borealis::session {

// Owned by the session. While a statement runs, a timer samples whether it waits. So the paths that
// take locks cost nothing more, and a wait is timed to about a tenth of deadlock_timeout.
class LockWaitLog {
 public:
  explicit LockWaitLog(const SessionParts* session) : session_(*session) {}
  ~LockWaitLog();
  LockWaitLog(const LockWaitLog&) = delete;
  LockWaitLog& operator=(const LockWaitLog&) = delete;

  void BeginStatement();
  void EndStatement();

 private:
  struct Wait {
    env::MonotonicTime since;
    env::Duration earlier;  // the transaction's waits before this one, which tells it from the next
    bool logged = false;
  };

  void SampleLater();
  void Sample();
  void EndWait();
  void Log(std::string_view message) const;

  const SessionParts& session_;
  env::Loop* loop_ = nullptr;  // of the timer
  env::TimerId timer_ = env::TimerId::kNone;
  std::optional<Wait> wait_;
};

}  // namespace borealis::session
