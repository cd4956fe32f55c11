// Implements pg_locks, pg_blocking_pids and the views of the schema borealis for a session.
#pragma once

#include <chrono>
#include <functional>
#include <vector>

#include "common/sql/lock_view.h"
#include "common/wire/lock_messages.h"
#include "writer-node/storage_client/storage.h"

namespace borealis::session {

class StatementContext;

// Asks the leader for all table locks and waits. Blocks, and calls `check_cancel` meanwhile.
sql::SqlResult<std::vector<wire::LockMessage>> ListLocks(
    storage_client::Storage* storage, std::chrono::milliseconds timeout,
    const std::function<sql::SqlStatus()>& check_cancel);

class LockViews : public sql::LockView {
 public:
  // Borrows the context, which is not used before the first call.
  explicit LockViews(StatementContext* context) : lock_context_(context) {}

  sql::SqlResult<std::vector<sql::LockRow>> Locks() override;
  sql::SqlResult<std::vector<sql::ConflictRow>> Conflicts() override;
  sql::SqlResult<std::vector<sql::ThroughputRow>> Throughput() override;
  sql::SqlResult<std::vector<sql::HotKeyRow>> HotKeys() override;

 private:
  StatementContext* const lock_context_;
};

}  // namespace borealis::session
