// The views of the running server: settings, sessions, statements and time zones.
#include <algorithm>
#include <cmath>

#include "common/sql/datetime/time_zone.h"
#include "common/sql/io.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

void PgSettings(RowMaker& rows) {
  if (!rows.context().settings) return;
  for (const SettingRow& setting : rows.context().settings()) {
    rows.Add().Str("name", setting.name).Str("setting", setting.value);
    rows.Str("category", setting.category).Str("short_desc", setting.description);
    rows.Str("context", setting.context).Str("vartype", setting.type);
    rows.Str("source", setting.value == setting.default_value ? "default" : "session");
    rows.Str("boot_val", setting.default_value).Str("reset_val", setting.reset_value);
    rows.NonEmpty("unit", setting.unit).Strings("enumvals", setting.choices);
    rows.NonEmpty("min_val", setting.min_value).NonEmpty("max_val", setting.max_value);
    rows.Bool("pending_restart", false);
  }
}

const std::string& DatabaseOf(const RowMaker& rows, const ActivityRow& session) {
  return session.database.empty() ? rows.catalog().database().name : session.database;
}

constexpr std::string_view kHiddenQuery = "<insufficient privilege>";

void PgStatActivity(RowMaker& rows) {
  for (const ActivityRow& session : FromAllWriters(rows, rows.context().activity)) {
    const std::string& database = DatabaseOf(rows, session);
    rows.Add().Str("datname", database).Int("pid", session.pid).Str("usename", session.user);
    if (const auto found = rows.catalog().FindDatabase(database)) rows.Int("datid", found->oid);
    if (const auto role = rows.catalog().FindRole(session.user)) rows.Int("usesysid", role->oid);
    rows.Str("application_name", session.application).Str("query", kHiddenQuery);
    if (!SeesWorkOf(rows, session.role)) continue;
    rows.Str("query", session.query).Int("query_id", session.query_id);
    rows.NonEmpty("wait_event_type", session.wait_event_type);
    rows.NonEmpty("wait_event", session.wait_event);
    rows.Str("backend_type", "client backend").NonEmpty("state", session.state);
    rows.Int("backend_start", session.started).Int("xact_start", session.transaction_started);
    rows.Int("query_start", session.query_started).Int("state_change", session.state_changed);
    const auto address = sql::TextInput(sql::Type{sql::oid::kInet}, session.client_address);
    if (address.ok()) rows.Set("client_addr", *address).Int("client_port", session.client_port);
  }
}

// Planning is part of the execution time, and there are no blocks to count.
void PgStatStatements(RowMaker& rows) {
  for (const StatementRow& row : FromAllWriters(rows, rows.context().statements)) {
    const auto calls = static_cast<double>(row.calls);
    rows.Add().Int("userid", row.role).Int("dbid", row.database).Bool("toplevel", true);
    rows.ZeroCounters().Int("calls", row.calls).Int("rows", row.rows);
    const bool visible = SeesWorkOf(rows, row.role);
    rows.Set("queryid", visible ? sql::Datum::Int(row.id) : sql::Datum());
    rows.Str("query", visible ? row.query : kHiddenQuery);
    rows.Set("total_exec_time", sql::Datum::Double(row.total_ms));
    rows.Set("min_exec_time", sql::Datum::Double(row.min_ms));
    rows.Set("max_exec_time", sql::Datum::Double(row.max_ms));
    rows.Set("mean_exec_time", sql::Datum::Double(row.total_ms / calls));
    rows.Set("stddev_exec_time", sql::Datum::Double(std::sqrt(row.squared_deviations / calls)));
    for (const char* column :
         {"total_plan_time", "min_plan_time", "max_plan_time", "mean_plan_time", "stddev_plan_time",
          "blk_read_time", "blk_write_time", "temp_blk_read_time", "temp_blk_write_time",
          "jit_generation_time", "jit_inlining_time", "jit_optimization_time",
          "jit_emission_time"}) {
      rows.Set(column, sql::Datum::Double(0));
    }
    rows.Set("wal_bytes", *sql::TextInput(sql::Type{sql::oid::kNumeric}, "0"));
  }
}

void PgStatProgressCreateIndex(RowMaker& rows) {
  for (const IndexBuildRow& build : FromAllWriters(rows, rows.context().index_builds)) {
    rows.Add().Int("datid", build.database);
    if (build.pid != 0) rows.Int("pid", build.pid);
    if (const auto database = rows.catalog().FindDatabaseByOid(build.database)) {
      rows.Str("datname", database->name);
    }
    if (!SeesWorkOf(rows, build.role)) continue;
    rows.ZeroCounters().Int("relid", build.table).Int("index_relid", build.index);
    rows.Str("command", build.command).Str("phase", build.phase);
    rows.Int("tuples_total", std::max(build.rows_total, build.rows_done));
    rows.Int("tuples_done", build.rows_done);
  }
}

void PgPreparedStatements(RowMaker& rows) {
  if (!rows.context().prepared) return;
  for (const PreparedRow& prepared : rows.context().prepared()) {
    rows.Add().Str("name", prepared.name).Str("statement", prepared.statement);
    rows.Int("generic_plans", prepared.generic_plans).Int("custom_plans", prepared.custom_plans);
    rows.Int("prepare_time", prepared.prepared).Bool("from_sql", prepared.from_sql);
    rows.Set("parameter_types", sql::Datum::Array(sql::oid::kRegtype, {}));
    rows.Ints("parameter_types",
              {prepared.parameter_types.begin(), prepared.parameter_types.end()});
  }
}

void PgCursors(RowMaker& rows) {
  if (!rows.context().cursors) return;
  for (const CursorRow& cursor : rows.context().cursors()) {
    rows.Add().Str("name", cursor.name).Str("statement", cursor.statement);
    rows.Bool("is_holdable", cursor.holdable).Bool("is_binary", cursor.binary);
    rows.Bool("is_scrollable", cursor.scrollable).Int("creation_time", cursor.created);
  }
}

// Serves pg_timezone_names and pg_timezone_abbrevs.
void PgTimezones(RowMaker& rows) {
  const bool named = rows.Has("name");
  for (const sql::TimeZoneRow& zone :
       named ? sql::TimeZoneNameRows(rows.Now()) : sql::TimeZoneAbbreviationRows(rows.Now())) {
    rows.Add().Str("abbrev", zone.abbreviation).Bool("is_dst", zone.is_dst);
    rows.Set("utc_offset", sql::IntervalDatum({zone.offset * sql::kMicrosPerSecond}));
    if (named) rows.Str("name", zone.name);
  }
}

// Serves the views for which no rows would be a wrong answer.
void Unavailable(RowMaker& rows) {
  rows.Fail(sql::FeatureNotSupported("view " + rows.table_name()));
}

}  // namespace

bool SeesWorkOf(const RowMaker& rows, Oid role) {
  if (rows.context().session == nullptr) return true;
  if (rows.context().is_confined && rows.context().is_confined()) return false;
  const RoleAccess access(rows.catalog(), rows.context().session->CurrentRoleOid());
  return access.HasPrivilegesOf(role) || access.HasPrivilegesOf(kReadAllStatsRoleOid);
}

std::vector<VirtualSource> ActivitySources() {
  std::vector<VirtualSource> sources = {
      {"pg_settings", PgSettings},
      {"pg_stat_activity", PgStatActivity},
      {"pg_stat_statements", PgStatStatements},
      {"pg_stat_progress_create_index", PgStatProgressCreateIndex},
      {"pg_prepared_statements", PgPreparedStatements},
      {"pg_cursors", PgCursors},
      {"pg_timezone_names", PgTimezones},
      {"pg_timezone_abbrevs", PgTimezones},
  };
  for (const char* name : {"pg_config", "pg_hba_file_rules", "pg_backend_memory_contexts",
                           "pg_shmem_allocations", "sql_features", "sql_implementation_info",
                           "sql_parts", "sql_sizing", "data_type_privileges"}) {
    sources.push_back({name, Unavailable});
  }
  return sources;
}

}  // namespace borealis::catalog
