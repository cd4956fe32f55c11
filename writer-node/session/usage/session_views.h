// Reads system views for a session's SQL functions.
#pragma once

#include <vector>

#include "common/sql/system/system_views.h"
#include "writer-node/session/session_parts.h"

namespace borealis::session {

class SessionViews : public sql::SystemViews {
 public:
  // Borrows both, which are not used before the first call.
  SessionViews(StatementRunner* runner, const catalog::VirtualContext* tables)
      : views_runner_(*runner), tables_(*tables) {}

  sql::SqlResult<std::vector<sql::Row>> ReadView(const sql::ViewQuery& query) override;
  void ClearUsageSnapshot() override;
  sql::SqlStatus ResetUsage(const sql::Function& caller, uint32_t relation) override;
  void ForgetActivity() { activity_.clear(); }

 private:
  StatementRunner& views_runner_;
  const catalog::VirtualContext& tables_;
  // Kept for a statement, which may call a function for each session.
  std::vector<catalog::ActivityRow> activity_;
};

}  // namespace borealis::session
