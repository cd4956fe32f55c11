// Implements pg_locks and pg_blocking_pids for a session.
#pragma once

#include <vector>

#include "common/sql/lock_view.h"

namespace borealis::session {

class StatementContext;

class LockViews : public sql::LockView {
 public:
  // Borrows the context, which is not used before the first call.
  explicit LockViews(StatementContext* context) : lock_context_(context) {}

  sql::SqlResult<std::vector<sql::LockRow>> Locks() override;

 private:
  StatementContext* const lock_context_;
};

}  // namespace borealis::session
