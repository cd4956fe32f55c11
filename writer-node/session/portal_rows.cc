// Pulls the rows of a started statement, and sends them to the client.
#include "common/env/loop_lock.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

// Rows after these are formatted without the loop lock.
constexpr uint64_t kRowsPerLockRelease = 16;

std::string TagOf(const planner::Plan& plan, uint64_t rows) {
  const bool insert = plan.command == planner::CommandKind::kInsert;
  std::string tag = planner::CommandName(plan.command);
  tag.append(insert ? " 0 " : " ").append(std::to_string(rows));
  return tag;
}

}  // namespace

sql::SqlStatus Session::RunPlanned(Portal* portal, int64_t limit, bool auto_commit,
                                   Outcome* outcome, const RowSink& sink) {
  if (!portal->done) SQL_RETURN_IF_ERROR(StartPlanned(portal, auto_commit));
  const env::ParallelScope scope;
  uint64_t count = 0;
  sql::Row row;
  while (!portal->done) {
    if (limit > 0 && count == static_cast<uint64_t>(limit)) {
      outcome->suspended = true;
      return {};
    }
    SQL_ASSIGN_OR_RETURN(bool more, portal->NextRow(&row));
    if (!more) {
      portal->done = true;
      break;
    }
    SQL_RETURN_IF_ERROR(sink != nullptr ? sink(row)
                                        : output_.SendRow(*portal, portal->formats, row, Io()));
    if (++count % kRowsPerLockRelease == 0 && sink == nullptr) env::ReleaseLoopLock();
  }
  const bool select = portal->plan->command == planner::CommandKind::kSelect;
  if (!select && portal->run != nullptr) count = portal->run->rows_affected();
  outcome->tag = TagOf(*portal->plan, count);
  if (!portal->cursor) portal->FinishRun();
  return {};
}

}  // namespace borealis::session
