// The functions pg_stat_get_* that return one value, and those that reset counters. PostgreSQL's
// views are made of these functions; here the functions read the views.
#include <algorithm>

#include "common/sql/system/function_support.h"
#include "common/sql/system/system_views.h"

namespace borealis::sql::stat_get {
namespace {

using namespace oid;

struct Subject {
  std::string_view view;
  std::string_view key_column = {};
};
constexpr Subject kTables{"pg_stat_all_tables", "relid"},
    kIndexes{"pg_stat_all_indexes", "indexrelid"}, kTableIo{"pg_statio_all_tables", "relid"},
    kIndexIo{"pg_statio_all_indexes", "indexrelid"}, kOwnTables{"pg_stat_xact_all_tables", "relid"},
    kDatabases{"pg_stat_database", "datid"}, kConflicts{"pg_stat_database_conflicts", "datid"},
    kBackends{"pg_stat_activity", "pid"}, kBgwriter{"pg_stat_bgwriter"};

// A function with several entries returns their sum.
struct Entry {
  std::string_view name;  // without kPrefix
  Subject subject;
  std::string_view column;
  TypeOid type = kInt8;
};
constexpr std::string_view kPrefix = "pg_stat_get_";
constexpr Entry kCounters[] = {
    {"numscans", kTables, "seq_scan"},
    {"tuples_returned", kTables, "seq_tup_read"},
    {"tuples_inserted", kTables, "n_tup_ins"},
    {"tuples_updated", kTables, "n_tup_upd"},
    {"tuples_deleted", kTables, "n_tup_del"},
    {"tuples_hot_updated", kTables, "n_tup_hot_upd"},
    {"live_tuples", kTables, "n_live_tup"},
    {"dead_tuples", kTables, "n_dead_tup"},
    {"mod_since_analyze", kTables, "n_mod_since_analyze"},
    {"ins_since_vacuum", kTables, "n_ins_since_vacuum"},
    {"vacuum_count", kTables, "vacuum_count"},
    {"autovacuum_count", kTables, "autovacuum_count"},
    {"analyze_count", kTables, "analyze_count"},
    {"autoanalyze_count", kTables, "autoanalyze_count"},
    {"last_vacuum_time", kTables, "last_vacuum", kTimestamptz},
    {"last_autovacuum_time", kTables, "last_autovacuum", kTimestamptz},
    {"last_analyze_time", kTables, "last_analyze", kTimestamptz},
    {"last_autoanalyze_time", kTables, "last_autoanalyze", kTimestamptz},
    {"numscans", kIndexes, "idx_scan"},
    {"tuples_returned", kIndexes, "idx_tup_read"},
    {"tuples_fetched", kIndexes, "idx_tup_fetch"},
    {"blocks_hit", kTableIo, "heap_blks_hit"},
    {"blocks_fetched", kTableIo, "heap_blks_hit"},
    {"blocks_fetched", kTableIo, "heap_blks_read"},
    {"blocks_hit", kIndexIo, "idx_blks_hit"},
    {"blocks_fetched", kIndexIo, "idx_blks_hit"},
    {"blocks_fetched", kIndexIo, "idx_blks_read"},
    {"xact_tuples_inserted", kOwnTables, "n_tup_ins"},
    {"xact_tuples_updated", kOwnTables, "n_tup_upd"},
    {"xact_tuples_deleted", kOwnTables, "n_tup_del"},
    {"xact_tuples_hot_updated", kOwnTables, "n_tup_hot_upd"},
    {"db_numbackends", kDatabases, "numbackends", kInt4},
    {"db_xact_commit", kDatabases, "xact_commit"},
    {"db_xact_rollback", kDatabases, "xact_rollback"},
    {"db_blocks_hit", kDatabases, "blks_hit"},
    {"db_blocks_fetched", kDatabases, "blks_hit"},
    {"db_blocks_fetched", kDatabases, "blks_read"},
    {"db_tuples_returned", kDatabases, "tup_returned"},
    {"db_tuples_fetched", kDatabases, "tup_fetched"},
    {"db_tuples_inserted", kDatabases, "tup_inserted"},
    {"db_tuples_updated", kDatabases, "tup_updated"},
    {"db_tuples_deleted", kDatabases, "tup_deleted"},
    {"db_conflict_all", kDatabases, "conflicts"},
    {"db_temp_files", kDatabases, "temp_files"},
    {"db_temp_bytes", kDatabases, "temp_bytes"},
    {"db_deadlocks", kDatabases, "deadlocks"},
    {"db_checksum_failures", kDatabases, "checksum_failures"},
    {"db_checksum_last_failure", kDatabases, "checksum_last_failure", kTimestamptz},
    {"db_blk_read_time", kDatabases, "blk_read_time", kFloat8},
    {"db_blk_write_time", kDatabases, "blk_write_time", kFloat8},
    {"db_session_time", kDatabases, "session_time", kFloat8},
    {"db_active_time", kDatabases, "active_time", kFloat8},
    {"db_idle_in_transaction_time", kDatabases, "idle_in_transaction_time", kFloat8},
    {"db_sessions", kDatabases, "sessions"},
    {"db_sessions_abandoned", kDatabases, "sessions_abandoned"},
    {"db_sessions_fatal", kDatabases, "sessions_fatal"},
    {"db_sessions_killed", kDatabases, "sessions_killed"},
    {"db_stat_reset_time", kDatabases, "stats_reset", kTimestamptz},
    {"db_conflict_tablespace", kConflicts, "confl_tablespace"},
    {"db_conflict_lock", kConflicts, "confl_lock"},
    {"db_conflict_snapshot", kConflicts, "confl_snapshot"},
    {"db_conflict_bufferpin", kConflicts, "confl_bufferpin"},
    {"db_conflict_startup_deadlock", kConflicts, "confl_deadlock"},
    {"backend_pid", kBackends, "pid", kInt4},
    {"backend_dbid", kBackends, "datid", kOid},
    {"backend_userid", kBackends, "usesysid", kOid},
    {"backend_activity", kBackends, "query", kText},
    {"backend_activity_start", kBackends, "query_start", kTimestamptz},
    {"backend_xact_start", kBackends, "xact_start", kTimestamptz},
    {"backend_start", kBackends, "backend_start", kTimestamptz},
    {"backend_client_addr", kBackends, "client_addr", kInet},
    {"backend_client_port", kBackends, "client_port", kInt4},
    {"backend_wait_event", kBackends, "wait_event", kText},
    {"backend_wait_event_type", kBackends, "wait_event_type", kText},
    {"bgwriter_timed_checkpoints", kBgwriter, "checkpoints_timed"},
    {"bgwriter_requested_checkpoints", kBgwriter, "checkpoints_req"},
    {"bgwriter_buf_written_checkpoints", kBgwriter, "buffers_checkpoint"},
    {"bgwriter_buf_written_clean", kBgwriter, "buffers_clean"},
    {"bgwriter_maxwritten_clean", kBgwriter, "maxwritten_clean"},
    {"bgwriter_stat_reset_time", kBgwriter, "stats_reset", kTimestamptz},
    {"checkpoint_write_time", kBgwriter, "checkpoint_write_time", kFloat8},
    {"checkpoint_sync_time", kBgwriter, "checkpoint_sync_time", kFloat8},
    {"buf_written_backend", kBgwriter, "buffers_backend"},
    {"buf_fsync_backend", kBgwriter, "buffers_backend_fsync"},
    {"buf_alloc", kBgwriter, "buffers_alloc"},
};

// An object that does not exist has counted nothing.
SqlStatus GetCounter(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const bool sums = call.function.result == kInt8;
  if (sums) *out = Datum::Int(0);
  for (const Entry& entry : kCounters) {
    if (entry.name != call.function.name.substr(kPrefix.size())) continue;
    const ViewQuery query{
        entry.subject.view, {entry.column}, entry.subject.key_column, n > 0 ? a[0].int_value() : 0};
    SQL_ASSIGN_OR_RETURN(const std::vector<Row> rows, ReadView(call.context, query));
    if (rows.empty()) continue;
    const Datum& value = rows[0][0];
    *out = sums && !value.is_null() ? Datum::Int(out->int_value() + value.int_value()) : value;
  }
  return {};
}

SqlStatus ResetCounters(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(SystemViews* const views, ViewsOf(call.context));
  *out = Datum::String("");
  // The argument 0 must not reset everything. No relation has the OID 1 either.
  return views->ResetUsage(call.function, n > 0 ? std::max(sysinfo::OidOf(a[0]), 1U) : 0);
}

SqlStatus ClearSnapshot(CallInfo& call, const Datum*, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(SystemViews* const views, ViewsOf(call.context));
  views->ClearUsageSnapshot();
  return sysinfo::ReturnText("", out);
}

void AddAll(RegistryBuilder* b) {
  for (const Entry& entry : kCounters) {
    if (std::ranges::find(kCounters, entry.name, &Entry::name) != &entry) continue;
    std::vector<TypeOid> args;
    if (const auto key = entry.subject.key_column; !key.empty())
      args.push_back(key == "pid" ? kInt4 : kOid);
    b->Stable(b->Intern(std::string(kPrefix).append(entry.name)), args, entry.type, GetCounter);
  }
  b->Volatile("pg_stat_reset", {}, kVoid, ResetCounters);
  b->Volatile("pg_stat_reset_single_table_counters", {kOid}, kVoid, ResetCounters);
  b->Volatile("pg_stat_clear_snapshot", {}, kVoid, ClearSnapshot);
  // Each transaction publishes its counts as it ends.
  b->Volatile(
      "pg_stat_force_next_flush", {}, kVoid, SQL_BODY { return sysinfo::ReturnText("", out); });
}

}  // namespace
}  // namespace borealis::sql::stat_get

namespace borealis::sql {

void RegisterStatisticsFunctions(RegistryBuilder* b) {
  stat_get::AddAll(b);
}

}  // namespace borealis::sql
