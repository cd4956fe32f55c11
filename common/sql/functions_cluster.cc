// Functions that reach the sessions of all writers: notifications, exported snapshots and statement
// statistics.
#include "common/sql/functions_internal.h"

namespace borealis::sql {
namespace {

SqlStatus PgNotify(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  *out = Datum::String("");
  return session->SendNotification(a[0].is_null() ? "" : a[0].string_value(),
                                   a[1].is_null() ? "" : a[1].string_value());
}

SqlResult<TableFunctionRowsPtr> PgListeningChannels(TableCall& call) {
  std::vector<Row> rows;
  if (call.context.session == nullptr) return MakeFixedRows({});
  for (const std::string& channel : call.context.session->ListeningChannels()) {
    rows.push_back({Datum::String(channel)});
  }
  return MakeFixedRows(std::move(rows));
}

SqlStatus PgNotificationQueueUsage(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  *out = Datum::Double(session->NotificationQueueUsage());
  return {};
}

SqlStatus PgExportSnapshot(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  SQL_ASSIGN_OR_RETURN(const std::string id, session->ExportSnapshot());
  *out = Datum::String(id);
  return {};
}

SqlStatus PgStatStatementsReset(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  const auto argument = [&](size_t i) { return i < n ? a[i].int_value() : 0; };
  *out = Datum::String("");
  return session->ResetStatementStatistics(static_cast<uint32_t>(argument(0)),
                                           static_cast<uint32_t>(argument(1)), argument(2));
}

}  // namespace

void RegisterClusterFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Volatile("pg_notify", {kText, kText}, kVoid, PgNotify).strict = false;
  b->Set("pg_listening_channels", {}, kText, PgListeningChannels).volatility = Volatility::kStable;
  b->Volatile("pg_notification_queue_usage", {}, kFloat8, PgNotificationQueueUsage);
  b->Volatile("pg_export_snapshot", {}, kText, PgExportSnapshot);
  b->Volatile("pg_stat_statements_reset", {kOid, kOid, kInt8}, kVoid, PgStatStatementsReset)
      .defaults = 3;
}

}  // namespace borealis::sql
