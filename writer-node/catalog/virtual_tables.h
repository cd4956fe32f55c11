// pg_catalog and information_schema: tables whose rows are computed from a CatalogSnapshot. Tables,
// columns and OIDs are PostgreSQL 15's (docs/design/system-catalogs.md). CatalogSnapshot::FindTable
// finds their descriptors, with is_virtual set.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/sql/datum.h"
#include "writer-node/catalog/snapshot.h"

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
};

struct PreparedRow {
  std::string name = {};
  std::string statement = {};
  int64_t prepared = 0;
  std::vector<uint32_t> parameter_types = {};
  bool from_sql = false;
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
  std::function<std::vector<PreparedRow>()> prepared;
  std::function<std::vector<CursorRow>()> cursors;
  std::function<std::vector<SettingRow>()> settings;
  std::function<std::vector<ActivityRow>()> activity;
  // Called now and then while rows are made: there may be very many.
  std::function<void()> give_way;
};

// Null when there is none.
TablePtr FindVirtualTable(std::string_view schema, std::string_view name);
TablePtr FindVirtualTable(Oid oid);
const std::vector<TablePtr>& VirtualTables();

// Returns all rows, or none if they cannot be read. Requires table.is_virtual.
std::vector<sql::Row> VirtualRows(const TableDescriptor& table, const VirtualContext& context);

// Rates a column as the key of a look-up: 0 if it cannot be one, and higher is more selective.
int VirtualKeyRank(const TableDescriptor& table, size_t column);

// Computes the rows of one virtual table on demand and keeps them, so that a scan that is opened
// once for each outer row computes no row twice. Results live as long as the reader.
class VirtualTableReader {
 public:
  using Rows = std::vector<sql::Row>;

  // Requires table.is_virtual.
  VirtualTableReader(const TableDescriptor& table, VirtualContext context)
      : oid_(table.oid), context_(std::move(context)) {}

  sql::SqlResult<const Rows*> All();
  // Returns the rows whose `column` equals `key`. Requires VirtualKeyRank(table, column) > 0.
  sql::SqlResult<const Rows*> Lookup(size_t column, const sql::Datum& key);

 private:
  struct Index {
    std::map<std::string, Rows> rows;  // by key, as text
    bool complete = false;             // a key that is absent has no rows
  };

  Oid oid_;
  VirtualContext context_;
  std::optional<Rows> all_;
  std::map<size_t, Index> indexes_;  // by column
};

// Returns sql::QuoteIdentifier(name).
std::string QuoteIdentifier(std::string_view name);

}  // namespace borealis::catalog
