// The catalogs of publications, and the views of replication slots and their users.
#include "writer-node/pg_catalog/replication.h"

#include <algorithm>

#include "common/sql/io.h"
#include "common/sql/replication.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/publications.h"

namespace borealis::catalog {
namespace {

sql::Datum ListedAttNums(const TableDescriptor& table, const PublicationMember* member) {
  if (member == nullptr || member->columns.empty()) return {};
  std::string text;
  for (const ColumnId id : member->columns) {
    text += (text.empty() ? "" : " ") + std::to_string(table.AttNum(id));
  }
  return *sql::TextInput(sql::Type{sql::oid::kInt2Vector}, text);
}

std::string RowFilterTree(const PublicationMember* member) {
  return member == nullptr ? "" : MakeTree(TreeForm::kCondition, 0, member->filter_sql);
}

void PgPublication(RowMaker& rows) {
  for (const auto& [oid, publication] : rows.catalog().publications()) {
    const uint32_t actions = publication->actions;
    rows.Add().Int("oid", oid).Str("pubname", publication->name);
    rows.Int("pubowner", publication->owner).Bool("puballtables", publication->all_tables);
    rows.Bool("pubinsert", (actions & kPublishInsert) != 0);
    rows.Bool("pubupdate", (actions & kPublishUpdate) != 0);
    rows.Bool("pubdelete", (actions & kPublishDelete) != 0);
    rows.Bool("pubtruncate", (actions & kPublishTruncate) != 0);
    rows.Bool("pubviaroot", publication->via_root);
  }
}

void PgPublicationNamespace(RowMaker& rows) {
  for (const auto& [oid, publication] : rows.catalog().publications()) {
    for (const PublishedSchema& entry : publication->schemas) {
      rows.Add().Int("oid", entry.oid).Int("pnpubid", oid).Int("pnnspid", entry.schema);
    }
  }
}

void PgPublicationRel(RowMaker& rows) {
  for (const auto& [id, table] : rows.catalog().tables()) {
    for (const PublicationMember& member : table->publications) {
      rows.Add().Int("oid", member.oid).Int("prpubid", member.publication);
      rows.Int("prrelid", table->oid).NonEmpty("prqual", RowFilterTree(&member));
      rows.Set("prattrs", ListedAttNums(*table, &member));
    }
  }
}

void PgPublicationTables(RowMaker& rows) {
  for (const auto& [oid, publication] : rows.catalog().publications()) {
    for (const PublishedAs& how : PublishedRelations(rows.catalog(), *publication)) {
      const TableDescriptor& table = *how.relation;
      const bool all = how.member == nullptr || how.member->columns.empty();
      std::vector<std::string> names;
      for (const ColumnDescriptor& column : VisibleColumns(table)) {
        if (all || std::ranges::count(how.member->columns, column.id) > 0) {
          names.push_back(column.name);
        }
      }
      rows.Add().Str("pubname", publication->name).Str("schemaname", table.schema);
      rows.Str("tablename", table.name).Strings("attnames", names);
      const std::string tree = RowFilterTree(how.member);
      if (!tree.empty()) rows.Text("rowfilter", rows.Expression(tree, table.oid));
    }
  }
}

void PgReplicationSlots(RowMaker& rows) {
  for (const SlotRow& slot : FromAllWriters(rows, rows.context().slots)) {
    rows.Add().Str("slot_name", slot.name).Str("plugin", "pgoutput").Str("slot_type", "logical");
    rows.Int("datoid", slot.database).Bool("temporary", slot.temporary).Bool("two_phase", false);
    if (const auto database = rows.catalog().FindDatabaseByOid(slot.database)) {
      rows.Str("database", database->name);
    }
    rows.Bool("active", slot.active_pid != 0);
    if (slot.active_pid != 0) rows.Int("active_pid", slot.active_pid);
    rows.Set("confirmed_flush_lsn", sql::LsnDatum(slot.confirmed));
    rows.Str("wal_status", slot.lost ? "lost" : slot.safe_bytes < 0 ? "unreserved" : "reserved");
    if (slot.lost) continue;
    rows.Set("restart_lsn", sql::LsnDatum(slot.confirmed)).Int("safe_wal_size", slot.safe_bytes);
  }
}

void SetReplicationProgress(RowMaker& rows, const SlotUserRow& user) {
  const auto set_position = [&](std::string_view column, uint64_t lsn) {
    if (lsn != 0) rows.Set(column, sql::LsnDatum(lsn));
  };
  const auto set_lag = [&](std::string_view column, std::optional<int64_t> micros) {
    if (micros) rows.Set(column, sql::IntervalDatum({*micros, 0, 0}));
  };
  rows.Str("state", user.state).Int("sync_priority", 0).Str("sync_state", "async");
  rows.Int("reply_time", user.reply_time);
  set_position("sent_lsn", user.sent);
  set_position("write_lsn", user.written);
  set_position("flush_lsn", user.flushed);
  set_position("replay_lsn", user.replayed);
  set_lag("write_lag", user.write_lag);
  set_lag("flush_lag", user.flush_lag);
  set_lag("replay_lag", user.replay_lag);
}

void PgStatReplication(RowMaker& rows) {
  const std::vector<SlotUserRow> users = FromAllWriters(rows, rows.context().slot_users);
  if (users.empty()) return;
  const std::vector<ActivityRow> sessions = FromAllWriters(rows, rows.context().activity);
  const RoleAccess access(rows.catalog(), rows.context().session->CurrentRoleOid());
  for (const SlotUserRow& user : users) {
    const auto session = std::ranges::find(sessions, user.pid, &ActivityRow::pid);
    if (user.state.empty() || session == sessions.end()) continue;
    rows.Add().Int("pid", user.pid).Int("usesysid", session->role).Str("usename", session->user);
    rows.Str("application_name", session->application);
    if (!access.HasPrivilegesOf(kReadAllStatsRoleOid)) continue;
    const auto address = sql::TextInput(sql::Type{sql::oid::kInet}, session->client_address);
    if (address.ok()) rows.Set("client_addr", *address).Int("client_port", session->client_port);
    rows.Int("backend_start", session->started);
    SetReplicationProgress(rows, user);
  }
}

}  // namespace

std::vector<VirtualSource> ReplicationSources() {
  return {
      {"pg_publication", PgPublication},
      {"pg_publication_namespace", PgPublicationNamespace},
      {"pg_publication_rel", PgPublicationRel},
      {"pg_publication_tables", PgPublicationTables},
      {"pg_replication_slots", PgReplicationSlots},
      {"pg_stat_replication", PgStatReplication},
  };
}

void ListPublicationDependencies(const CatalogSnapshot& catalog, const DependencySink& depend) {
  using enum sql::ObjectClass;
  for (const auto& [oid, publication] : catalog.publications()) {
    for (const PublishedSchema& entry : publication->schemas) {
      depend({kPublicationSchema, entry.oid}, {kPublication, oid}, 'a');
      depend({kPublicationSchema, entry.oid}, {kSchema, entry.schema}, 'a');
    }
  }
  for (const auto& [id, table] : catalog.tables()) {
    for (const PublicationMember& member : table->publications) {
      depend({kPublicationTable, member.oid}, {kPublication, member.publication}, 'a');
      depend({kPublicationTable, member.oid}, {kRelation, table->oid}, 'a');
      for (const ColumnId column : member.columns) {
        depend({kPublicationTable, member.oid}, {kRelation, table->oid, table->AttNum(column)},
               'n');
      }
    }
  }
}

std::vector<sql::Row> PublicationTableRows(const CatalogSnapshot& catalog,
                                           const PublicationDescriptor& publication) {
  std::vector<sql::Row> rows;
  for (const PublishedAs& how : PublishedRelations(catalog, publication)) {
    const std::string tree = RowFilterTree(how.member);
    rows.push_back({sql::Datum::Int(how.relation->oid), ListedAttNums(*how.relation, how.member),
                    tree.empty() ? sql::Datum() : sql::Datum::String(tree)});
  }
  return rows;
}

}  // namespace borealis::catalog
