// The views of the usage counters. docs/design/usage-counters.md.
#include <algorithm>

#include "common/sql/io.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

template <typename Usages>
const Usages& AskForUsage(RowMaker& rows, sql::SqlResult<const Usages*> (UsageSource::*ask)()) {
  static const auto* const none = new Usages();
  if (rows.context().usage == nullptr) return *none;
  const sql::SqlResult<const Usages*> answer = (rows.context().usage->*ask)();
  if (!answer.ok()) rows.Fail(answer.status());
  return answer.ok() ? **answer : *none;
}

template <typename Usage>
Usage UsageOf(const std::map<Oid, Usage>& all, Oid oid) {
  const auto found = all.find(oid);
  return found != all.end() ? found->second : Usage();
}

std::optional<int64_t> UnlessNever(int64_t time) {
  return time != 0 ? std::optional(time) : std::nullopt;
}

void SetIndexUsage(RowMaker& rows, const RelationUsage& usage) {
  if (rows.Has("idx_scan")) {
    rows.Int("idx_scan", usage.scans).Int("idx_tup_fetch", usage.fetched);
    if (rows.Has("idx_tup_read")) rows.Int("idx_tup_read", usage.returned);
  } else {
    rows.Int("idx_blks_read", usage.reads).Int("idx_blks_hit", usage.hits);
  }
}

void SetTableUsage(RowMaker& rows, const RelationEntry& relation, const RelationUsages& all) {
  const RelationUsage usage = UsageOf(all, relation.oid);
  if (rows.Has("seq_scan")) {
    rows.ZeroCounters().Set("idx_scan", {}).Set("idx_tup_fetch", {});
    rows.Int("seq_scan", usage.scans).Int("seq_tup_read", usage.returned);
    rows.Int("n_tup_ins", usage.inserted).Int("n_tup_upd", usage.updated);
    rows.Int("n_tup_del", usage.deleted).Int("n_tup_hot_upd", usage.hot_updated);
  } else {
    rows.Int("heap_blks_read", usage.reads).Int("heap_blks_hit", usage.hits);
  }
  if (const auto indexes = VisibleIndexes(*relation.table); !indexes.empty()) {
    RelationUsage sum;
    for (const IndexDescriptor* index : indexes) sum.Add(UsageOf(all, index->oid));
    SetIndexUsage(rows, sum);
  }
  if (!rows.Has("n_live_tup")) return;
  const double analyzed = std::max(0.0, EstimateRelation(rows.catalog(), relation).rows);
  rows.Int("n_live_tup", std::max<int64_t>(0, static_cast<int64_t>(analyzed) + usage.growth));
  rows.Int("n_mod_since_analyze", usage.modified).Int("analyze_count", usage.analyses);
  rows.Int("last_analyze", UnlessNever(usage.analyzed_at));
  rows.Int("last_autoanalyze", UnlessNever(usage.auto_analyzed_at));
  rows.Int("autoanalyze_count", usage.auto_analyses);
}

// Serves pg_stat[io|_xact]_{all,sys,user}_{tables,indexes,sequences}.
void PgRelationUsage(RowMaker& rows) {
  const auto is_named = [&rows](std::string_view part) {
    return rows.table_name().find(part) != std::string::npos;
  };
  const bool of_indexes = is_named("_indexes");
  std::string_view kinds = of_indexes ? "i" : "S";
  if (is_named("_tables")) kinds = is_named("_statio_") ? "rm" : "rmp";
  UsageSource* const source = rows.context().usage;
  const RelationUsages& all = source != nullptr && is_named("_xact_")
                                  ? *source->OfTransaction()
                                  : AskForUsage(rows, &UsageSource::Relations);
  ForEachRelation(rows, of_indexes ? "indexrelid" : "relid", "",
                  [&](const RelationEntry& relation) {
                    if (kinds.find(relation.kind) == std::string_view::npos) return;
                    if (is_named(relation.oid < kFirstUserOid ? "_user_" : "_sys_")) return;
                    rows.Add().Str("schemaname", relation.schema);
                    if (of_indexes) {
                      rows.Int("relid", relation.table->oid).Str("relname", relation.table->name);
                      rows.Int("indexrelid", relation.oid).Str("indexrelname", relation.name);
                      return SetIndexUsage(rows, UsageOf(all, relation.oid));
                    }
                    rows.Int("relid", relation.oid).Str("relname", relation.name);
                    if (relation.sequence == nullptr) return SetTableUsage(rows, relation, all);
                    rows.ZeroCounters();  // the leader hands out values from its memory
                  });
}

sql::Datum AsMilliseconds(int64_t microseconds) {
  return sql::Datum::Double(static_cast<double>(microseconds) / 1000);
}

void SetDatabaseUsage(RowMaker& rows, const DatabaseUsage& usage) {
  rows.Int("xact_commit", usage.commits).Int("xact_rollback", usage.rollbacks);
  rows.Int("blks_read", usage.reads).Int("blks_hit", usage.hits).Int("conflicts", 0);
  rows.Int("tup_returned", usage.returned).Int("tup_fetched", usage.fetched);
  rows.Int("tup_inserted", usage.inserted).Int("tup_updated", usage.updated);
  rows.Int("tup_deleted", usage.deleted).Int("deadlocks", usage.deadlocks);
  rows.Int("temp_files", usage.temp_files).Int("temp_bytes", usage.temp_bytes);
  rows.Set("blk_read_time", AsMilliseconds(0)).Set("blk_write_time", AsMilliseconds(0));
  rows.Set("session_time", AsMilliseconds(usage.session_us));
  rows.Set("active_time", AsMilliseconds(usage.active_us));
  rows.Set("idle_in_transaction_time", AsMilliseconds(usage.idle_in_transaction_us));
  rows.Int("sessions", usage.sessions).Int("sessions_abandoned", usage.abandoned);
  rows.Int("sessions_fatal", usage.fatal).Int("sessions_killed", usage.killed);
}

void PgStatDatabase(RowMaker& rows) {
  std::map<Oid, int64_t> sessions;
  if (rows.Needs("numbackends")) {
    for (const ActivityRow& row : FromAllWriters(rows, rows.context().activity))
      ++sessions[row.database_oid];
  }
  const DatabaseUsages& all = AskForUsage(rows, &UsageSource::Databases);
  for (const auto& [oid, database] : rows.catalog().databases()) {
    const DatabaseUsage usage = UsageOf(all, oid);
    rows.Add().Int("datid", oid).Str("datname", database->name).Int("numbackends", sessions[oid]);
    rows.Int("stats_reset", UnlessNever(std::max(usage.since, UsageOf(all, 0).since)));
    SetDatabaseUsage(rows, usage);
  }
}

// These are conflicts with recovery, which only a physical standby has.
void PgStatDatabaseConflicts(RowMaker& rows) {
  for (const auto& [oid, database] : rows.catalog().databases())
    rows.Add().Int("datid", oid).Str("datname", database->name).ZeroCounters();
}

// Serves the views of one row. Writers have no checkpoints, WAL files or recovery to count.
void PgServerUsage(RowMaker& rows) {
  const DatabaseUsage usage = UsageOf(AskForUsage(rows, &UsageSource::Databases), 0);
  rows.Add().ZeroCounters().Int("stats_reset", UnlessNever(usage.since));
  for (const char* time :
       {"checkpoint_write_time", "checkpoint_sync_time", "wal_write_time", "wal_sync_time"}) {
    if (rows.Has(time)) rows.Set(time, AsMilliseconds(0));
  }
  if (rows.Has("io_depth")) rows.Int("wal_distance", 0).Int("block_distance", 0).Int("io_depth", 0);
  if (!rows.Has("wal_records")) return;
  rows.Int("wal_records", usage.log_requests);
  rows.Set("wal_bytes", *sql::TextInput({sql::oid::kNumeric}, std::to_string(usage.log_bytes)));
}

}  // namespace

std::vector<VirtualSource> UsageSources() {
  std::vector<VirtualSource> sources = {{"pg_stat_database", PgStatDatabase},
                                        {"pg_stat_database_conflicts", PgStatDatabaseConflicts}};
  for (const char* name :
       {"pg_stat_all_tables", "pg_stat_sys_tables", "pg_stat_user_tables",
        "pg_stat_xact_all_tables", "pg_stat_xact_sys_tables", "pg_stat_xact_user_tables",
        "pg_statio_all_tables", "pg_statio_sys_tables", "pg_statio_user_tables",
        "pg_statio_all_sequences", "pg_statio_user_sequences"}) {
    sources.push_back({name, PgRelationUsage, {"relid"}});
  }
  for (const char* name : {"pg_stat_all_indexes", "pg_stat_user_indexes", "pg_statio_all_indexes",
                           "pg_statio_user_indexes"}) {
    sources.push_back({name, PgRelationUsage, {"indexrelid"}});
  }
  for (const char* name :
       {"pg_stat_archiver", "pg_stat_bgwriter", "pg_stat_wal", "pg_stat_recovery_prefetch"}) {
    sources.push_back({name, PgServerUsage});
  }
  return sources;
}

}  // namespace borealis::catalog
