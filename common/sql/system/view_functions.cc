// The functions that return the rows of a system view, or some of its columns.
#include <algorithm>
#include <map>

#include "common/sql/system/function_support.h"
#include "common/sql/system/system_views.h"

namespace borealis::sql::of_views {
namespace {

struct ViewFunction {
  std::string_view name;
  std::string_view view;
  std::string_view columns;  // "name:type name:type ...", with pg_type's names
};

constexpr ViewFunction kViewFunctions[] = {
    {"pg_show_all_settings", "pg_settings",
     "name:text setting:text unit:text category:text short_desc:text extra_desc:text context:text "
     "vartype:text source:text min_val:text max_val:text enumvals:_text boot_val:text "
     "reset_val:text sourcefile:text sourceline:int4 pending_restart:bool"},
    {"pg_available_extensions", "pg_available_extensions",
     "name:name default_version:text comment:text"},
    {"pg_available_extension_versions", "pg_available_extension_versions",
     "name:name version:text superuser:bool trusted:bool relocatable:bool schema:name "
     "requires:_name comment:text"},
    {"pg_cursor", "pg_cursors",
     "name:text statement:text is_holdable:bool is_binary:bool is_scrollable:bool "
     "creation_time:timestamptz"},
    {"pg_prepared_statement", "pg_prepared_statements",
     "name:text statement:text prepare_time:timestamptz parameter_types:_regtype from_sql:bool "
     "generic_plans:int8 custom_plans:int8"},
    {"pg_lock_status", "pg_locks",
     "locktype:text database:oid relation:oid page:int4 tuple:int2 virtualxid:text "
     "transactionid:xid classid:oid objid:oid objsubid:int2 virtualtransaction:text pid:int4 "
     "mode:text granted:bool fastpath:bool waitstart:timestamptz"},
    {"pg_timezone_names", "pg_timezone_names",
     "name:text abbrev:text utc_offset:interval is_dst:bool"},
    {"pg_timezone_abbrevs", "pg_timezone_abbrevs", "abbrev:text utc_offset:interval is_dst:bool"},
    {"pg_get_replication_slots", "pg_replication_slots",
     "slot_name:name plugin:name slot_type:text datoid:oid temporary:bool active:bool "
     "active_pid:int4 xmin:xid catalog_xmin:xid restart_lsn:pg_lsn confirmed_flush_lsn:pg_lsn "
     "wal_status:text safe_wal_size:int8 two_phase:bool"},
    {"pg_stat_get_wal_senders", "pg_stat_replication",
     "pid:int4 state:text sent_lsn:pg_lsn write_lsn:pg_lsn flush_lsn:pg_lsn replay_lsn:pg_lsn "
     "write_lag:interval flush_lag:interval replay_lag:interval sync_priority:int4 sync_state:text "
     "reply_time:timestamptz"},
    {"pg_stat_get_archiver", "pg_stat_archiver",
     "archived_count:int8 last_archived_wal:text last_archived_time:timestamptz failed_count:int8 "
     "last_failed_wal:text last_failed_time:timestamptz stats_reset:timestamptz"},
    {"pg_stat_get_wal", "pg_stat_wal",
     "wal_records:int8 wal_fpi:int8 wal_bytes:numeric wal_buffers_full:int8 wal_write:int8 "
     "wal_sync:int8 wal_write_time:float8 wal_sync_time:float8 stats_reset:timestamptz"},
    {"pg_stat_get_slru", "pg_stat_slru",
     "name:text blks_zeroed:int8 blks_hit:int8 blks_read:int8 blks_written:int8 blks_exists:int8 "
     "flushes:int8 truncates:int8 stats_reset:timestamptz"},
};

constexpr std::string_view kActivityColumns =
    "datid:oid pid:int4 usesysid:oid application_name:text state:text query:text "
    "wait_event_type:text wait_event:text xact_start:timestamptz query_start:timestamptz "
    "backend_start:timestamptz state_change:timestamptz client_addr:inet client_hostname:text "
    "client_port:int4 backend_xid:xid backend_xmin:xid backend_type:text ssl:bool sslversion:text "
    "sslcipher:text sslbits:int4 ssl_client_dn:text ssl_client_serial:numeric ssl_issuer_dn:text "
    "gss_auth:bool gss_princ:text gss_enc:bool leader_pid:int4 query_id:int8";

std::vector<OutParameter> ParseColumns(std::string_view text) {
  std::vector<OutParameter> columns;
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    const size_t colon = word.find(':');
    columns.push_back({word.substr(0, colon), FindType(word.substr(colon + 1))->oid});
    text.remove_prefix(std::min(word.size() + 1, text.size()));
  }
  return columns;
}

SqlResult<TableFunctionRowsPtr> RowsOfView(TableCall& call) {
  ViewQuery query{std::ranges::find(kViewFunctions, call.function.name, &ViewFunction::name)->view,
                  {}};
  for (const OutParameter& column : call.function.columns) query.columns.push_back(column.name);
  SQL_ASSIGN_OR_RETURN(std::vector<Row> rows, ReadView(call.context, query));
  return MakeFixedRows(std::move(rows));
}

// Joins pg_stat_activity with pg_stat_ssl. A null argument stands for all sessions.
SqlResult<TableFunctionRowsPtr> ActivityRows(TableCall& call) {
  ViewQuery sessions{"pg_stat_activity", {}};
  for (const OutParameter& column : call.function.columns) {
    if (!column.name.starts_with("ssl") && !column.name.starts_with("gss"))
      sessions.columns.push_back(column.name);
  }
  if (!call.args[0].is_null()) {
    sessions.key_column = "pid";
    sessions.key = call.args[0].int_value();
  }
  const ViewQuery tls{
      "pg_stat_ssl",
      {"ssl", "version", "cipher", "bits", "client_dn", "client_serial", "issuer_dn", "pid"}};
  SQL_ASSIGN_OR_RETURN(std::vector<Row> rows, ReadView(call.context, sessions));
  SQL_ASSIGN_OR_RETURN(const std::vector<Row> tls_rows, ReadView(call.context, tls));
  std::map<int64_t, Row> encryption;
  for (const Row& row : tls_rows) {
    Row& known = encryption[row.back().int_value()] = Row(row.begin(), row.end() - 1);
    known.insert(known.end(), {Datum::Bool(false), Datum(), Datum::Bool(false)});  // no GSSAPI
  }
  for (Row& row : rows) {
    Row& known = encryption[row[1].int_value()];
    known.resize(call.function.columns.size() - row.size());
    row.insert(row.end() - 2, known.begin(), known.end());
  }
  return MakeFixedRows(std::move(rows));
}

// A session's number is its pid.
SqlResult<TableFunctionRowsPtr> BackendNumbers(TableCall& call) {
  SQL_ASSIGN_OR_RETURN(std::vector<Row> rows,
                       ReadView(call.context, {"pg_stat_activity", {"pid"}}));
  return MakeFixedRows(std::move(rows));
}

}  // namespace
}  // namespace borealis::sql::of_views

namespace borealis::sql {

void RegisterViewFunctions(RegistryBuilder* b) {
  using of_views::ParseColumns;
  for (const of_views::ViewFunction& function : of_views::kViewFunctions) {
    b->Table(function.name, {}, ParseColumns(function.columns), of_views::RowsOfView).volatility =
        Volatility::kStable;
  }
  Function& activity = b->Table("pg_stat_get_activity", {oid::kInt4},
                                ParseColumns(of_views::kActivityColumns), of_views::ActivityRows);
  activity.volatility = Volatility::kStable;
  activity.strict = false;
  b->Set("pg_stat_get_backend_idset", {}, oid::kInt4, of_views::BackendNumbers).volatility =
      Volatility::kStable;
}

}  // namespace borealis::sql
