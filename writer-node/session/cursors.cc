// Implements DECLARE, FETCH, MOVE and CLOSE. Cursors are portals that are named in SQL.
#include "writer-node/session/utility.h"

namespace borealis::session {

sql::SqlStatus RunDeclare(const UtilityCall& call, const parser::DeclareCursorStmt& stmt) {
  using Scroll = CursorPosition::Scroll;
  if (!stmt.hold) SQL_RETURN_IF_ERROR(call.RequireBlock("DECLARE CURSOR"));
  Portal cursor = call.portal.Inner();
  SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan,
                       call.session.runner.PlanForDescribe(&cursor.query, &cursor.param_types));
  if (plan->modifying_ctes) {
    return {"0A000", "DECLARE CURSOR must not contain data-modifying statements in WITH"};
  }
  if (!plan->read_only && (stmt.hold || stmt.scroll)) {
    return sql::FeatureNotSupported(stmt.hold ? "DECLARE CURSOR WITH HOLD ... FOR UPDATE"
                                              : "DECLARE SCROLL CURSOR ... FOR UPDATE");
  }
  cursor.cursor = true;
  cursor.hold = stmt.hold;
  cursor.created = call.session.runner.functions().StatementTimestamp();
  const bool forward = stmt.no_scroll || !plan->read_only;
  const Scroll unasked = forward ? Scroll::kNever : Scroll::kWhileSmall;
  cursor.position =
      CursorPosition(stmt.scroll ? Scroll::kAlways : unasked, call.session.runner.Spilling());
  if (stmt.binary) cursor.formats = {pgwire::Format::kBinary};
  Portals& portals = call.session.portals;
  SQL_ASSIGN_OR_RETURN(Portal* const added, portals.Add(stmt.name, std::move(cursor)));
  sql::SqlStatus status =
      Portals::Run(added, [&] { return call.session.runner.StartPlanned(added, false); });
  // It outlives its transaction's snapshot, so it takes all rows now.
  if (status.ok() && stmt.hold) status = portals.KeepStreaming();
  if (!status.ok()) SQL_RETURN_IF_ERROR(portals.Drop(stmt.name));
  return status;
}

sql::SqlStatus RunFetch(const UtilityCall& call, const parser::FetchStmt& stmt) {
  SQL_ASSIGN_OR_RETURN(Portal* const cursor, call.session.portals.FindForFetch(stmt.cursor));
  // The client's Bind says the formats; without one, those of the cursor count.
  const std::vector<pgwire::Format>& formats =
      call.extended ? call.portal.formats : cursor->formats;
  const auto sink = [&](const sql::Row& row) {
    if (stmt.move) return sql::SqlStatus();
    return call.session.output.SendRow(*cursor, formats, row, call.session.runner.Io());
  };
  SQL_ASSIGN_OR_RETURN(const int64_t count,
                       Portals::Fetch(cursor, stmt.direction, stmt.count, sink));
  call.outcome.tag = (stmt.move ? "MOVE " : "FETCH ") + std::to_string(count);
  return {};
}

sql::SqlResult<AnswerColumns> DescribeFetch(const SessionParts& session,
                                            const parser::FetchStmt& stmt) {
  if (stmt.move) return AnswerColumns();
  SQL_ASSIGN_OR_RETURN(const Portal* const cursor, session.portals.FindForFetch(stmt.cursor));
  AnswerColumns columns = cursor->plan->columns;
  columns->resize(cursor->plan->visible);
  return columns;
}

sql::SqlStatus RunCloseCursor(const UtilityCall& call, const parser::CloseCursorStmt& stmt) {
  call.outcome.tag = "CLOSE CURSOR";
  if (stmt.name.empty()) {
    call.outcome.tag = "CLOSE CURSOR ALL";
    return call.session.portals.DropAll();
  }
  SQL_RETURN_IF_ERROR(call.session.portals.FindCursor(stmt.name).status());
  return call.session.portals.Drop(stmt.name);
}

}  // namespace borealis::session
