// borealis.backtrack writes the difference between the past and the present as one statement, with
// a DELETE, an UPDATE and an INSERT for each table. Privileges, constraints and triggers apply as
// to any other, and foreign keys are checked once all the tables have changed.
//
// Why the tables end exactly as they were: they are locked against other writers, foreign keys take
// no action (BindOptions::restored_tables), and each table is compared with its past afterwards.
// Whatever else interferes, a trigger for example, thus fails the call, which undoes it.
#include <algorithm>

#include "common/sql/io.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/parser/parser.h"
#include "writer-node/planner/planner.h"
#include "writer-node/session/history/history_session.h"
#include "writer-node/session/history/lock_then_look.h"
#include "writer-node/txn/nested_statement.h"

namespace borealis::session {
namespace {

using Names = std::vector<std::string>;

// Joins `pattern`, with each '@' replaced by the name, for all names.
std::string ForEachName(const Names& names, std::string_view pattern,
                        const char* separator = ", ") {
  std::string out;
  for (const std::string& name : names) {
    if (!out.empty()) out += separator;
    for (const char c : pattern) c == '@' ? out.append(name) : out.append(1, c);
  }
  return out;
}

// Builds the SQL for one table. In it `n` is a row of now, and `p` of the past.
struct TableDifference {
  std::string table;   // qualified and quoted
  std::string suffix;  // of the names of its parts
  int64_t version = 0;
  Names compared = {};  // the columns that it had and has
  Names stored = {};    // those of them that are not generated
  Names key = {};       // empty unless all of the primary key is stored

  // Rows are compared as text, because not every type has an equality, and 1.0 is not 1.00.
  static std::string Image(const Names& columns, const char* row) {
    return "ROW(" + ForEachName(columns, std::string(row) + ".@") + ")::pg_catalog.text";
  }

  std::string PastRows() const {
    return "borealis.as_of(NULL::" + table + ", " + std::to_string(version) + "::pg_catalog.int8)";
  }

  // Returns the query for the images of which there are more or fewer now than in `past`.
  std::string ChangedImages(const Names& columns, const std::string& past) const {
    return "SELECT image FROM (SELECT " + Image(columns, "n") + " AS image, 1 AS d FROM " + table +
           " n UNION ALL SELECT " + Image(columns, "p") + ", -1 FROM " + past +
           " p) x GROUP BY image HAVING pg_catalog.sum(d) <> 0";
  }

  std::string Parts() const {
    const std::string past = "past" + suffix;
    std::string sql = past + " AS (SELECT * FROM " + PastRows() + "), ";
    const std::string same_key = ForEachName(key, "n.@ = p.@", " AND ");
    std::string surplus = "NOT EXISTS (SELECT FROM " + past + " p WHERE " + same_key + ")";
    std::string missing = "NOT EXISTS (SELECT FROM " + table + " n WHERE " + same_key + ")";
    if (key.empty()) {
      // Equal rows cannot be told apart, so all are replaced where their number has changed.
      const std::string changed = "changed" + suffix;
      sql += changed + " AS (" + ChangedImages(stored, past) + "), ";
      surplus = Image(stored, "n") + " IN (SELECT image FROM " + changed + ")";
      missing = Image(stored, "p") + " IN (SELECT image FROM " + changed + ")";
    }
    sql += "deleted" + suffix + " AS (DELETE FROM " + table + " n WHERE " + surplus +
           " RETURNING 1), ";
    sql += "updated" + suffix + " AS (";
    // The key is set too, because equal keys need not be the same.
    sql += key.empty() ? "SELECT WHERE false"
                       : "UPDATE " + table + " n SET " + ForEachName(stored, "@ = p.@") + " FROM " +
                             past + " p WHERE " + same_key + " AND " + Image(stored, "n") + " <> " +
                             Image(stored, "p") + " RETURNING 1";
    return sql + "), inserted" + suffix + " AS (INSERT INTO " + table + " (" +
           ForEachName(stored, "@") + ") OVERRIDING SYSTEM VALUE SELECT " +
           ForEachName(stored, "p.@") + " FROM " + past + " p WHERE " + missing + " RETURNING 1)";
  }

  // The counts are read in this order, which frees unique values before they are written again.
  std::string Counts() const {
    return ForEachName({"deleted", "updated", "inserted"},
                       "(SELECT pg_catalog.count(*) FROM @" + suffix + ")");
  }

  void ChooseColumns(const catalog::TableDescriptor& today,
                     const std::vector<const catalog::ColumnDescriptor*>& past) {
    size_t position = 0;
    for (const catalog::ColumnDescriptor& column : today.columns) {
      if (column.hidden || past[position++] == nullptr) continue;
      compared.push_back(sql::QuoteIdentifier(column.name));
      if (!column.generated_sql.empty()) continue;
      stored.push_back(compared.back());
      if (std::ranges::count(today.primary.columns, column.id, &catalog::IndexColumn::column) > 0) {
        key.push_back(stored.back());
      }
    }
    if (key.size() != today.primary.columns.size()) key.clear();
  }
};

// Returns the tables of the call, each once.
sql::SqlResult<std::vector<catalog::TablePtr>> ListedTables(const catalog::CatalogSnapshot& catalog,
                                                            catalog::Oid role,
                                                            std::span<const sql::Datum> oids) {
  const catalog::RoleAccess access(catalog, role);
  std::vector<catalog::TablePtr> tables;
  for (const sql::Datum& oid : oids) {
    if (oid.is_null()) return sql::SqlStatus("22004", "a table to backtrack must not be null");
    catalog::TablePtr table = catalog.FindTableByOid(static_cast<catalog::Oid>(oid.int_value()));
    if (table == nullptr || table->kind != catalog::RelationKind::kTable || table->is_virtual) {
      return sql::SqlStatus("42809", "only tables can be backtracked");
    }
    if (table->persistence == catalog::Persistence::kTemporary) {
      return sql::SqlStatus("55000", "temporary table \"" + table->name + "\" has no history");
    }
    // This one allows the lock. The statement checks the others.
    SQL_RETURN_IF_ERROR(access.RequireOnTable(*table, catalog::kDeletePrivilege));
    if (access.IsSubjectToPolicies(*table)) {
      return sql::SqlStatus("42501", "cannot backtrack table \"" + table->name +
                                         "\": row-level security may hide some of its rows");
    }
    if (std::ranges::count(tables, table) == 0) tables.push_back(std::move(table));
  }
  return tables;
}

std::vector<catalog::TablePtr> WithTablesBelow(const catalog::CatalogSnapshot& catalog,
                                               const std::vector<catalog::TablePtr>& tables) {
  std::vector<catalog::TablePtr> all = tables;
  for (const catalog::TablePtr& table : tables) {
    std::ranges::move(catalog::DescendantsOf(catalog, *table), std::back_inserter(all));
  }
  return all;
}

// Runs the statements of one call. Its locks keep the definitions of the tables as `catalog` has
// them.
class Restorer {
 public:
  Restorer(StatementContext& context, catalog::SnapshotPtr catalog)
      : context_(context), catalog_(std::move(catalog)) {}

  // Where the snapshot may be older than the locks, or locks hold nobody up, a row that somebody
  // changes meanwhile has to fail the commit.
  sql::SqlStatus Cover(const catalog::TableDescriptor& table) {
    restored_.push_back(table.id);
    txn::Txn& txn = *context_.txn();
    if (txn.waits() && txn.options().isolation == txn::Isolation::kReadCommitted) return {};
    const Bytes rows = wire::MakeKeyPrefix(wire::Keyspace::kUser, table.id, table.primary.id);
    return executor::FromTxn(txn.AddReadRange(rows, wire::PrefixEnd(rows)), txn, catalog_.get());
  }

  // Returns the statement's first row, or an empty one.
  sql::SqlResult<sql::Row> Run(const std::string& text) {
    SQL_ASSIGN_OR_RETURN(const auto statements, parser::Parse(text));
    binder::BindOptions options = context_.BindOptionsFor(catalog_, "");
    options.restored_tables = &restored_;
    SQL_ASSIGN_OR_RETURN(auto bound, binder::Bind(*statements.at(0).statement, options));
    SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan, planner::MakePlan(std::move(bound)));
    SQL_RETURN_IF_ERROR(context_.CheckPrivileges(*plan, *catalog_));
    if (!plan->read_only) context_.AuditInnerPlan(*plan, *catalog_);
    executor::ExecContext execution = context_.MakeExecContext(catalog_, nullptr, false);
    execution.begun = true;
    execution.extra_float_digits = 1;  // with fewer digits, different numbers have one image
    SQL_ASSIGN_OR_RETURN(const auto run, executor::Execution::Start(plan, execution));
    sql::Row row;
    SQL_ASSIGN_OR_RETURN(const bool found, run->Next(&row));
    return found ? row : sql::Row();
  }

  sql::SqlStatus Verify(const TableDifference& table) {
    SQL_ASSIGN_OR_RETURN(const sql::Row differing,
                         Run(table.ChangedImages(table.compared, table.PastRows()) + " LIMIT 1"));
    if (differing.empty()) return {};
    return sql::SqlStatus("55000", "could not restore table " + table.table + " exactly")
        .WithDetail("A trigger changed or skipped rows, or the old rows do not fit its definition.")
        .WithHint("Disable its triggers in the same transaction: ALTER TABLE ... DISABLE TRIGGER.");
  }

 private:
  StatementContext& context_;
  const catalog::SnapshotPtr catalog_;
  std::vector<TableId> restored_;
};

}  // namespace

sql::SqlResult<sql::TableFunctionRowsPtr> HistorySession::Backtrack(
    std::span<const sql::Datum> tables, int64_t version) {
  if (context_.block().read_only()) {
    return sql::SqlStatus("25006",
                          "cannot execute borealis.backtrack() in a read-only transaction");
  }
  const txn::NestedStatement nested(context_.txn(), /*keeps_snapshot=*/false);
  std::vector<catalog::TablePtr> listed;
  const TablesToLock choose = [&](const auto& now) -> sql::SqlResult<decltype(listed)> {
    SQL_ASSIGN_OR_RETURN(listed, ListedTables(now, context_.current_role(), tables));
    return WithTablesBelow(now, listed);
  };
  // The mode also waits for those who have only locked a row, and may go on to change it.
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog,
                       LockThenLook(context_, wire::LockKind::kExclusive, choose));
  if (listed.empty()) return sql::MakeFixedRows({});
  SQL_ASSIGN_OR_RETURN(const Past past, OpenPast(version, catalog->database().oid));
  std::vector<TableDifference> differences;
  Names parts, counts;
  for (const catalog::TablePtr& today : listed) {
    SQL_ASSIGN_OR_RETURN(const PastTable then, FindPastTable(past, *today));
    // Rows that come back would all go to the parent.
    if (!today->is_partitioned() && (today->heads_family() || then.table->heads_family())) {
      return sql::FeatureNotSupported("backtracking a table with inheritance children");
    }
    TableDifference difference{QualifiedName(*today), std::to_string(counts.size()), version};
    difference.ChooseColumns(*today, then.columns);
    if (difference.stored.empty()) {
      return sql::SqlStatus("55000",
                            "table \"" + today->name + "\" has none of its former columns");
    }
    // A partition gets its rows through a listed table above it, and must not get them twice.
    const bool covered = std::ranges::any_of(
        catalog::PartitionAncestorsOf(*catalog, *today),
        [&](const auto& above) { return std::ranges::count(listed, above) > 0; });
    if (!covered) parts.push_back(difference.Parts());
    counts.push_back(covered ? "0, 0, 0" : difference.Counts());
    differences.push_back(std::move(difference));
  }
  Restorer restorer(context_, catalog);
  for (const catalog::TablePtr& table : WithTablesBelow(*catalog, listed)) {
    SQL_RETURN_IF_ERROR(restorer.Cover(*table));
  }
  SQL_ASSIGN_OR_RETURN(const sql::Row all, restorer.Run("WITH " + ForEachName(parts, "@") +
                                                        " SELECT " + ForEachName(counts, "@")));
  std::vector<sql::Row> rows;
  for (size_t i = 0; i < listed.size(); ++i) {
    SQL_RETURN_IF_ERROR(restorer.Verify(differences[i]));
    rows.push_back({sql::Datum::Int(listed[i]->oid), all[3 * i], all[3 * i + 1], all[3 * i + 2]});
  }
  return sql::MakeFixedRows(std::move(rows));
}

}  // namespace borealis::session
