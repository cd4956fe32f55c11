// Runs borealis.check_table and the functions of amcheck for a session: privileges, locks and the
// snapshot (docs/design/table-checks.md).
#pragma once

#include <optional>

#include "common/sql/table_check.h"
#include "writer-node/session/check/table_checker.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {

// One for each session, made by StatementContext::Hooks().
class CheckSession final : public sql::TableCheckAccess, public TransactionHooks {
 public:
  explicit CheckSession(StatementContext& context) : context_(context) {}

  sql::SqlResult<sql::TableFunctionRowsPtr> CheckTable(uint32_t oid) override;
  sql::SqlStatus CheckIndex(const sql::IndexCheckCall& call) override;

 private:
  // Checks a locked table that holds rows: all of it, or one index.
  sql::SqlStatus CheckAsOwner(const executor::ExecContext& execution,
                              const catalog::TablePtr& table, std::optional<IndexId> index,
                              const ProblemSink& sink);

  StatementContext& context_;
};

}  // namespace borealis::session
