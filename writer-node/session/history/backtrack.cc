// borealis.backtrack writes the difference between the past and the present as one ordinary
// statement, with a DELETE, an UPDATE and an INSERT for each table. So privileges, constraints and
// triggers apply as to any other, and foreign keys are checked once all the tables have changed.
#include <algorithm>

#include "common/sql/io.h"
#include "writer-node/session/history/history_session.h"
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

// Builds the parts of the statement for one table. In them `n` is a row of now, and `p` of the
// past.
struct TableDifference {
  std::string table;   // qualified and quoted
  std::string suffix;  // of the names of its parts
  Names stored;        // the columns that it had and has, but for generated ones
  Names key;           // empty unless all of the primary key is among them
  Names updatable;

  // Rows are compared as text, because not every type has an equality, and 1.0 is not 1.00.
  static std::string Image(const Names& columns, const char* row) {
    return "ROW(" + ForEachName(columns, std::string(row) + ".@") + ")::pg_catalog.text";
  }

  std::string Parts(int64_t version) const {
    const std::string past = "past" + suffix;
    std::string sql = past + " AS (SELECT * FROM borealis.as_of(NULL::" + table + ", " +
                      std::to_string(version) + "::pg_catalog.int8)), ";
    const std::string same_key = ForEachName(key, "n.@ = p.@", " AND ");
    std::string surplus = "NOT EXISTS (SELECT FROM " + past + " p WHERE " + same_key + ")";
    std::string missing = "NOT EXISTS (SELECT FROM " + table + " n WHERE " + same_key + ")";
    if (key.empty()) {
      // Equal rows cannot be told apart, so all are replaced where their number has changed.
      const std::string changed = "changed" + suffix;
      sql += changed + " AS (SELECT image FROM (SELECT " + Image(stored, "n") +
             " AS image, 1 AS d FROM " + table + " n UNION ALL SELECT " + Image(stored, "p") +
             ", -1 FROM " + past + " p) x GROUP BY image HAVING pg_catalog.sum(d) <> 0), ";
      surplus = Image(stored, "n") + " IN (SELECT image FROM " + changed + ")";
      missing = Image(stored, "p") + " IN (SELECT image FROM " + changed + ")";
    }
    sql += "deleted" + suffix + " AS (DELETE FROM " + table + " n WHERE " + surplus +
           " RETURNING 1), ";
    sql += "updated" + suffix + " AS (";
    sql += key.empty() || updatable.empty()
               ? "SELECT WHERE false"
               : "UPDATE " + table + " n SET " + ForEachName(updatable, "@ = p.@") + " FROM " +
                     past + " p WHERE " + same_key + " AND " + Image(updatable, "n") + " <> " +
                     Image(updatable, "p") + " RETURNING 1";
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
      if (column.hidden || past[position++] == nullptr || !column.generated_sql.empty()) continue;
      stored.push_back(sql::QuoteIdentifier(column.name));
      if (std::ranges::count(today.primary.columns, column.id, &catalog::IndexColumn::column) > 0) {
        key.push_back(stored.back());
      } else if (column.identity != 'a') {
        updatable.push_back(stored.back());
      }
    }
    if (key.size() != today.primary.columns.size()) key.clear();
  }
};

}  // namespace

sql::SqlResult<sql::TableFunctionRowsPtr> HistorySession::Backtrack(
    std::span<const sql::Datum> tables, int64_t version) {
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, context_.ExactCatalog());
  SQL_ASSIGN_OR_RETURN(const Past past, OpenPast(version, catalog->database().oid));
  std::vector<sql::Row> rows;
  Names parts;
  Names counts;
  for (const sql::Datum& oid : tables) {
    if (oid.is_null()) return sql::SqlStatus("22004", "a table to backtrack must not be null");
    const auto listed = [&](const sql::Row& row) { return row[0].int_value() == oid.int_value(); };
    if (std::ranges::any_of(rows, listed)) continue;
    const catalog::TablePtr today =
        catalog->FindTableByOid(static_cast<catalog::Oid>(oid.int_value()));
    if (today == nullptr) return sql::SqlStatus("42809", "only tables can be backtracked");

    SQL_ASSIGN_OR_RETURN(const PastTable then, FindPastTable(past, *today));
    // Rows that come back would all go to the parent.
    if (!today->is_partitioned() && (today->heads_family() || then.table->heads_family())) {
      return sql::FeatureNotSupported("backtracking a table with inheritance children");
    }
    TableDifference difference{QualifiedName(*today), std::to_string(rows.size()), {}, {}, {}};
    difference.ChooseColumns(*today, then.columns);
    if (difference.stored.empty()) {
      return sql::SqlStatus("55000",
                            "table \"" + today->name + "\" has none of its former columns");
    }
    parts.push_back(difference.Parts(version));
    counts.push_back(difference.Counts());
    rows.push_back({oid});
  }
  if (rows.empty()) return sql::MakeFixedRows({});
  NestedOptions options;
  options.sink = [&rows](const sql::Row& all) {
    for (size_t i = 0; i < all.size(); ++i) rows[i / 3].push_back(all[i]);
    return sql::SqlStatus();
  };
  const txn::NestedStatement nested(context_.txn(), /*keeps_snapshot=*/false);
  const std::string text =
      "WITH " + ForEachName(parts, "@") + " SELECT " + ForEachName(counts, "@");
  SQL_RETURN_IF_ERROR(context_.RunNestedSql(text, options).status());
  return sql::MakeFixedRows(std::move(rows));
}

}  // namespace borealis::session
