// Keeps a long computation within one function call cancelable.
#pragma once

#include <cstddef>

#include "common/sql/session_context.h"

namespace borealis::sql {

// Counts steps of a few nanoseconds each, and asks the session for cancellation now and then.
// Without a session, as in constant folding, nothing could interrupt the work, so it fails with
// 54000 after some tens of milliseconds; folding then leaves the call to execution.
class WorkMeter {
 public:
  explicit WorkMeter(SessionContext* session = nullptr) : session_(session) {}

  SqlStatus Spend(size_t steps) {
    steps_ += steps;
    if (steps_ < (session_ != nullptr ? kStepsPerCheck : kUninterruptibleStepsMax)) return {};
    steps_ = 0;
    if (session_ != nullptr) return session_->CheckCancel();
    return SqlStatus("54000", "expression is too expensive to evaluate outside a session");
  }

 private:
  static constexpr size_t kStepsPerCheck = 1 << 16;
  static constexpr size_t kUninterruptibleStepsMax = 1 << 21;

  SessionContext* session_;
  size_t steps_ = 0;
};

}  // namespace borealis::sql
