#include "writer-node/session/client_output.h"

#include <utility>

#include "common/sql/long_work.h"
#include "common/sql/sqlstate.h"
#include "writer-node/session/client_text.h"
#include "writer-node/session/errors.h"

namespace borealis::session {

sql::SqlStatus ClientOutput::SendRow(const Portal& portal,
                                     const std::vector<pgwire::Format>& formats,
                                     const sql::Row& row, const sql::IoContext& io) {
  const std::vector<planner::OutputColumn>& columns =
      portal.plan != nullptr ? portal.plan->columns : portal.columns;
  const size_t visible = portal.plan != nullptr ? portal.plan->visible : portal.columns.size();
  if (visible == 0) {
    // DML without RETURNING has no rows for the client; a SELECT without columns has empty ones.
    if (portal.plan != nullptr && portal.plan->command != planner::CommandKind::kSelect) return {};
  }
  pgwire::Encoder& out = connection_.out();
  const size_t start = out.size();
  sql::SqlStatus status =
      sql::RunLong(sql::WeightOf({row.data(), visible}), [&]() -> sql::SqlStatus {
        out.TruncateTo(start);
        out.BeginRow(visible);
        for (size_t i = 0; i < visible; ++i) {
          if (row[i].is_null()) {
            out.NullColumn();
            continue;
          }
          SQL_RETURN_IF_ERROR(AppendClientValue(settings_.client_encoding(), columns[i].type,
                                                pgwire::BindMessage::FormatOf(formats, i), row[i],
                                                io, out.BeginColumn()));
          out.EndColumn();
        }
        out.EndRow();
        return {};
      });
  if (!status.ok()) {
    out.TruncateTo(start);
    return status;
  }
  if (holds_rows_) return {};
  Status flushed = connection_.FlushIfLarge();
  if (flushed.ok()) return {};
  closed_ = true;
  return {sql::sqlstate::kConnectionFailure, flushed.message()};
}

void ClientOutput::SendRowDescription(const std::vector<planner::OutputColumn>& columns,
                                      size_t visible, const std::vector<pgwire::Format>& formats) {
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

void ClientOutput::SendPlanDescription(Query* query, const planner::Plan& plan,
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

void ClientOutput::ReportSettings() {
  for (const auto& [name, value] : settings_.TakeChanges()) {
    connection_.out().ParameterStatus(name, ToClientLossy(settings_.client_encoding(), value));
  }
}

void ClientOutput::SendFatal(std::string sqlstate, std::string message) {
  connection_.out().Error(
      ToFields(pgwire::Severity::kFatal, std::move(sqlstate), std::move(message)));
  closed_ = true;
}

void ClientOutput::ProtocolError(const std::string& message) {
  logger_.Warning("a client broke the protocol",
                  {{"peer", connection_.peer_address()}, {"error", message}});
  SendFatal(sql::sqlstate::kProtocolViolation, message);
}

}  // namespace borealis::session
