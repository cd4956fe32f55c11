// Pulls the rows of a started statement, and sends them to the client.
#include "common/env/loop_lock.h"
#include "writer-node/session/client_text.h"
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

sql::SqlResult<bool> Session::NextRow(Portal* portal, sql::Row* row) {
  if (portal->kept.HasNext()) {
    SQL_ASSIGN_OR_RETURN(const sql::Row* const kept, portal->kept.Next());
    *row = *kept;
    return true;
  }
  SQL_RETURN_IF_ERROR(portal->failure);
  if (portal->run == nullptr) return false;
  SQL_ASSIGN_OR_RETURN(bool more, portal->run->Next(row));
  if (!more && portal->cursor) portal->run.reset();
  return more;
}

sql::SqlStatus Session::RunPlanned(Portal* portal, int64_t limit, bool auto_commit,
                                   Outcome* outcome, const RowSink& sink) {
  if (!portal->done) SQL_RETURN_IF_ERROR(StartPlanned(portal, auto_commit));
  const env::ParallelScope scope;
  uint64_t count = 0;
  sql::Row row;
  portal->pulling = true;
  while (!portal->done) {
    if (limit > 0 && count == static_cast<uint64_t>(limit)) {
      portal->pulling = false;
      outcome->suspended = true;
      return {};
    }
    SQL_ASSIGN_OR_RETURN(bool more, NextRow(portal, &row));
    if (!more) {
      portal->done = true;
      break;
    }
    SQL_RETURN_IF_ERROR(sink != nullptr ? sink(row) : SendRow(*portal, portal->formats, row));
    if (++count % kRowsPerLockRelease == 0 && sink == nullptr) env::ReleaseLoopLock();
  }
  portal->pulling = false;
  const bool select = portal->plan->command == planner::CommandKind::kSelect;
  if (!select && portal->run != nullptr) count = portal->run->rows_affected();
  outcome->tag = TagOf(*portal->plan, count);
  if (!portal->cursor) portal->run.reset();
  return {};
}

sql::SqlStatus Session::KeepStreamingPortals(const Portal* except) {
  for (auto& [name, portal] : portals_) {
    if (&portal == except || portal.run == nullptr || portal.done || portal.pulling) continue;
    const SpillPolicy policy = Spilling();
    portal.pulling = true;
    sql::Row row;
    while (true) {
      const SqlResult<bool> more = portal.run->Next(&row);
      if (!more.ok()) {
        // An error in a row's data (class 22) belongs to the FETCH that reaches that row.
        if (portal.hold || !more.sqlstate().starts_with("22")) return more.status();
        portal.failure = more.status();
      }
      if (!more.ok() || !*more) break;
      SQL_RETURN_IF_ERROR(portal.kept.Append(std::move(row), policy));
      row = {};
    }
    portal.pulling = false;
    portal.run.reset();
  }
  return {};
}

sql::SqlStatus Session::SendRow(const Portal& portal, const std::vector<pgwire::Format>& formats,
                                const sql::Row& row) {
  const std::vector<planner::OutputColumn>& columns =
      portal.plan != nullptr ? portal.plan->columns : portal.columns;
  const size_t visible = portal.plan != nullptr ? portal.plan->visible : portal.columns.size();
  if (visible == 0) {
    // DML without RETURNING has no rows for the client; a SELECT without columns has empty ones.
    if (portal.plan != nullptr && portal.plan->command != planner::CommandKind::kSelect) return {};
  }
  const sql::IoContext io = Io();
  pgwire::Encoder& out = connection_.out();
  out.BeginRow(visible);
  for (size_t i = 0; i < visible; ++i) {
    if (row[i].is_null()) {
      out.NullColumn();
      continue;
    }
    SqlStatus status =
        AppendClientValue(settings_.client_encoding(), columns[i].type,
                          pgwire::BindMessage::FormatOf(formats, i), row[i], io, out.BeginColumn());
    if (!status.ok()) {
      out.AbortRow();
      return status;
    }
    out.EndColumn();
  }
  out.EndRow();
  Status flushed = connection_.FlushIfLarge();
  if (flushed.ok()) return {};
  closed_ = true;
  return {"08006", flushed.message()};
}

void Session::SendRowDescription(const std::vector<planner::OutputColumn>& columns, size_t visible,
                                 const std::vector<pgwire::Format>& formats) {
  std::vector<pgwire::FieldDescription> fields;
  fields.reserve(visible);
  for (size_t i = 0; i < visible; ++i) {
    pgwire::FieldDescription f;
    f.name = ToClientLossy(settings_.client_encoding(), columns[i].name);
    f.table_oid = columns[i].origin.table_oid;
    f.column_number = columns[i].origin.attnum;
    // As PostgreSQL does, a domain is described as its base type, and a literal of no type as text.
    const sql::Type type = columns[i].type.oid == sql::oid::kUnknown
                               ? sql::Type{sql::oid::kText}
                               : sql::BaseType(columns[i].type);
    f.type_oid = type.oid;
    f.type_modifier = type.typmod;
    const sql::TypeInfo* info = sql::FindType(type);
    f.type_size = info == nullptr ? -1 : info->length;
    f.format = pgwire::BindMessage::FormatOf(formats, i);
    fields.push_back(std::move(f));
  }
  connection_.out().RowDescription(fields);
}

void Session::SendPlanDescription(Query* query, const planner::Plan& plan,
                                  const std::vector<pgwire::Format>& formats) {
  pgwire::Encoder& out = connection_.out();
  // Another session may have planned the query again while this one waited.
  const bool shared =
      query->plan.get() == &plan && !sql::NeedsConversion(settings_.client_encoding());
  Query::Memo& memo = query->memo;
  if (shared && !memo.row_description.empty() && memo.described_formats == formats) {
    return out.Raw(memo.row_description);
  }
  const size_t start = out.size();
  SendRowDescription(plan.columns, plan.visible, formats);
  if (!shared) return;
  memo.row_description = out.buffer().substr(start);
  memo.described_formats = formats;
}

}  // namespace borealis::session
