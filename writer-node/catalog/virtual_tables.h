// pg_catalog and information_schema: tables whose rows are computed from a CatalogSnapshot. Tables,
// columns and OIDs are PostgreSQL 15's (docs/design/system-catalogs.md). CatalogSnapshot::FindTable
// finds their descriptors, with is_virtual set.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "common/sql/datum.h"
#include "writer-node/catalog/replication_rows.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/catalog/usage_rows.h"

namespace borealis::sql {
class SessionContext;
}  // namespace borealis::sql

namespace borealis::catalog {

struct SettingRow {
  std::string name = {};
  std::string value = {};
  std::string unit = {};  // empty = none
  std::string category = {};
  std::string description = {};
  std::string context = "user";
  std::string type = "string";  // bool, integer, real, string, enum
  std::string default_value = {};
  std::string reset_value = {};
  std::string min_value = {};  // of integer and real
  std::string max_value = {};
  std::vector<std::string> choices = {};  // of enum
};

// Times in microseconds since 2000-01-01 UTC. What is none is NULL for the client.
struct ActivityRow {
  int32_t pid = 0;
  std::string user = {};
  std::string application = {};
  std::string client_address = {};  // empty = none
  int32_t client_port = 0;
  std::optional<int64_t> started = {};
  std::optional<int64_t> transaction_started = {};
  std::optional<int64_t> query_started = {};
  std::optional<int64_t> state_changed = {};
  std::string state = {};  // active, idle, idle in transaction; empty = none
  std::string query = {};
  std::string database = {};  // empty: the database of the catalog
  Oid role = 0;               // that logged in
  Oid database_oid = 0;
  std::string wait_event_type = {};  // empty = none
  std::string wait_event = {};
  std::optional<int64_t> query_id = {};

  // Lists what writers send one another.
  static auto Fields(auto& r) {
    return std::tie(r.pid, r.user, r.application, r.client_address, r.client_port, r.started,
                    r.transaction_started, r.query_started, r.state_changed, r.state, r.query,
                    r.database, r.role, r.database_oid, r.wait_event_type, r.wait_event,
                    r.query_id);
  }
};

// A row of pg_stat_statements.
struct StatementRow {
  Oid role = 0;
  Oid database = 0;
  int64_t id = 0;
  std::string query = {};
  int64_t calls = 0;
  int64_t rows = 0;
  double total_ms = 0;
  double min_ms = 0;
  double max_ms = 0;
  double squared_deviations = 0;  // from the mean time, summed

  static auto Fields(auto& r) {
    return std::tie(r.role, r.database, r.id, r.query, r.calls, r.rows, r.total_ms, r.min_ms,
                    r.max_ms, r.squared_deviations);
  }
};

// A row of pg_stat_progress_create_index.
struct IndexBuildRow {
  int32_t pid = 0;  // 0: the build has outlived its session
  Oid role = 0;
  Oid database = 0;
  Oid table = 0;
  Oid index = 0;
  std::string command = {};
  std::string phase = {};
  int64_t rows_total = 0;  // an estimate
  int64_t rows_done = 0;

  static auto Fields(auto& r) {
    return std::tie(r.pid, r.role, r.database, r.table, r.index, r.command, r.phase, r.rows_total,
                    r.rows_done);
  }
};

struct PreparedRow {
  std::string name = {};
  std::string statement = {};
  int64_t prepared = 0;
  std::vector<uint32_t> parameter_types = {};
  bool from_sql = false;
  int64_t generic_plans = 0;
  int64_t custom_plans = 0;
};

struct CursorRow {
  std::string name = {};
  std::string statement = {};
  bool holdable = false;
  bool binary = false;
  bool scrollable = false;
  int64_t created = 0;
};

// What rows are computed from. Functions may be empty: then there are no such rows.
struct VirtualContext {
  const CatalogSnapshot* catalog = nullptr;
  // Supplies the current user and printed definitions. Without one, every row is visible and
  // definitions are NULL.
  sql::SessionContext* session = nullptr;
  // Returns whether the running code is confined, and so sees no session's work. May be unset.
  std::function<bool()> is_confined;
  std::function<std::vector<PreparedRow>()> prepared;
  std::function<std::vector<CursorRow>()> cursors;
  std::function<std::vector<SettingRow>()> settings;
  // These cover all writers, and may wait for them.
  std::function<sql::SqlResult<std::vector<ActivityRow>>()> activity;
  std::function<sql::SqlResult<std::vector<StatementRow>>()> statements;
  std::function<sql::SqlResult<std::vector<IndexBuildRow>>()> index_builds;
  std::function<sql::SqlResult<std::vector<SlotRow>>()> slots;
  std::function<sql::SqlResult<std::vector<SlotUserRow>>()> slot_users;
  UsageSource* usage = nullptr;
  // Says by position which columns are read, unless it is empty.
  std::vector<bool> needed = {};
  // Called now and then while rows are made: there may be very many.
  std::function<void()> give_way;
};

// Null when there is none.
TablePtr FindVirtualTable(std::string_view schema, std::string_view name);
TablePtr FindVirtualTable(Oid oid);
const std::vector<TablePtr>& VirtualTables();

// Returns sql::QuoteIdentifier(name).
std::string QuoteIdentifier(std::string_view name);

}  // namespace borealis::catalog
