// Implements DECLARE, FETCH, MOVE and CLOSE. Cursors are portals that are named in SQL.
#include "writer-node/session/session.h"

namespace borealis::session {

sql::SqlStatus Session::RunDeclare(const parser::DeclareCursorStmt& stmt, const Portal& portal,
                                   Outcome* outcome) {
  using Scroll = CursorPosition::Scroll;
  outcome->tag = "DECLARE CURSOR";
  if (!stmt.hold) SQL_RETURN_IF_ERROR(RequireBlock("DECLARE CURSOR"));
  if (portals_.contains(stmt.name)) {
    return {"42P03", "cursor \"" + stmt.name + "\" already exists"};
  }
  if (portals_.size() >= kPortalsMax) return {"53000", "too many portals"};
  Portal cursor = InnerPortal(portal);
  SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan,
                       PlanForDescribe(&cursor.query, &cursor.param_types));
  if (plan->modifying_ctes) {
    return {"0A000", "DECLARE CURSOR must not contain data-modifying statements in WITH"};
  }
  if (!plan->read_only && (stmt.hold || stmt.scroll)) {
    return sql::FeatureNotSupported(stmt.hold ? "DECLARE CURSOR WITH HOLD ... FOR UPDATE"
                                              : "DECLARE SCROLL CURSOR ... FOR UPDATE");
  }
  cursor.cursor = true;
  cursor.hold = stmt.hold;
  cursor.created = StatementTimestamp();
  const bool forward = stmt.no_scroll || !plan->read_only;
  const Scroll unasked = forward ? Scroll::kNever : Scroll::kWhileSmall;
  cursor.position = CursorPosition(stmt.scroll ? Scroll::kAlways : unasked, Spilling());
  if (stmt.binary) cursor.formats = {pgwire::Format::kBinary};
  // The address that the execution borrows the parameters from must not change any more.
  Portal& placed = portals_[stmt.name] = std::move(cursor);
  SqlStatus status = StartPlanned(&placed, false);
  // It outlives its transaction's snapshot, so it takes all rows now.
  if (status.ok() && stmt.hold) status = KeepStreamingPortals(&portal);
  if (!status.ok()) portals_.erase(stmt.name);
  return status;
}

sql::SqlResult<Portal*> Session::FindCursor(const std::string& name) {
  auto it = portals_.find(name);
  if (it == portals_.end() || it->second.plan == nullptr) {
    return SqlStatus("34000", "cursor \"" + name + "\" does not exist");
  }
  return &it->second;
}

sql::SqlStatus Session::RunFetch(const parser::FetchStmt& stmt, Portal* portal, Outcome* outcome) {
  SQL_ASSIGN_OR_RETURN(Portal* const cursor, FindCursor(stmt.cursor));
  // The client's Bind says the formats; without one, those of the cursor count.
  const std::vector<pgwire::Format>& formats = in_extended_ ? portal->formats : cursor->formats;
  const auto source = [&](sql::Row* row) { return NextRow(cursor, row); };
  const auto sink = [&](const sql::Row& row) {
    return stmt.move ? SqlStatus() : SendRow(*cursor, formats, row);
  };
  cursor->pulling = true;
  SQL_ASSIGN_OR_RETURN(const int64_t count,
                       cursor->position.Fetch(stmt.direction, stmt.count, source, sink));
  cursor->pulling = false;
  outcome->tag = (stmt.move ? "MOVE " : "FETCH ") + std::to_string(count);
  return {};
}

sql::SqlStatus Session::RunCloseCursor(const parser::CloseCursorStmt& stmt, Outcome* outcome) {
  outcome->tag = "CLOSE CURSOR";
  if (stmt.name.empty()) {
    outcome->tag = "CLOSE CURSOR ALL";
    std::erase_if(portals_, [](const auto& entry) { return entry.second.cursor; });
    return {};
  }
  SQL_RETURN_IF_ERROR(FindCursor(stmt.name).status());
  portals_.erase(stmt.name);
  return {};
}

std::vector<catalog::CursorRow> Session::CursorRows() const {
  std::vector<catalog::CursorRow> rows;
  for (const auto& [name, portal] : portals_) {
    if (name.empty()) continue;
    const bool binary = portal.cursor && !portal.formats.empty();
    rows.push_back({name, std::string(std::string_view(portal.query->text)), portal.hold, binary,
                    portal.position.scrollable(), portal.created});
  }
  return rows;
}

}  // namespace borealis::session
