// The views of the planner's statistics.
#include "common/sql/io.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/statistics.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

// The statistics of a column in PostgreSQL's terms.
struct ShownStatistics {
  sql::Datum null_fraction;
  sql::Datum distinct;
  std::optional<int64_t> width;
  sql::Datum common_values;
  sql::Datum common_frequencies;
  sql::Datum histogram;
};

sql::Datum AsFloat4(double value) {
  return sql::Datum::Double(static_cast<float>(value));
}

// Returns the text of an array, or NULL unless all values are known.
sql::Datum ArrayOfKeys(const RowMaker& rows, const sql::Type& type,
                       const std::vector<ByteView>& keys) {
  std::vector<sql::Datum> texts;
  for (const ByteView key : keys) {
    const std::optional<sql::Datum> value = ValueOfStatisticsKey(type, key);
    if (!value) return {};
    texts.push_back(sql::Datum::String(sql::ToText(type, *value, {rows.context().session})));
  }
  if (texts.empty()) return {};
  return sql::Datum::String(
      sql::ToText({sql::oid::kTextArray}, sql::Datum::Array(sql::oid::kText, std::move(texts))));
}

// Weighs the common values by their frequencies, and lets the histogram's stand for the others.
std::optional<int64_t> MeanWidth(const sql::Type& type, const ColumnStatistics& statistics) {
  if (const int16_t length = sql::FindType(type)->length; length > 0) return length;
  auto weighted = statistics.common;
  double rest = 1 - statistics.null_fraction;
  for (const auto& [key, share] : weighted) rest -= share;
  for (const ByteView key : statistics.histogram)
    weighted.emplace_back(key, rest / static_cast<double>(statistics.histogram.size()));
  double bytes = 0, shares = 0;
  for (const auto& [key, share] : weighted) {
    const std::optional<sql::Datum> value = ValueOfStatisticsKey(type, key);
    if (!value) return std::nullopt;
    const bool is_string = value->kind() == sql::DatumKind::kString;
    bytes += share * static_cast<double>(is_string ? 1 + value->string_value().size() : key.size());
    shares += share;
  }
  return shares > 0 ? static_cast<int64_t>(bytes / shares + 1e-6) : 0;
}

ShownStatistics Show(const RowMaker& rows, const ColumnDescriptor& column,
                     const ColumnStatistics& statistics, double table_rows) {
  ShownStatistics shown;
  shown.null_fraction = AsFloat4(statistics.null_fraction);
  // PostgreSQL expects so many distinct values to grow with the table, and gives them as a share.
  const bool grows =
      statistics.distinct > table_rows / 10 || DeclaredDistinct(column).value_or(0) < 0;
  shown.distinct = AsFloat4(grows ? -statistics.distinct / table_rows : statistics.distinct);
  shown.width = MeanWidth(column.type(), statistics);
  std::vector<ByteView> common;
  std::vector<sql::Datum> frequencies;
  for (const auto& [key, share] : statistics.common) {
    if (!ValueOfStatisticsKey(column.type(), key)) continue;
    common.push_back(key);
    frequencies.push_back(AsFloat4(share));
  }
  shown.common_values = ArrayOfKeys(rows, column.type(), common);
  if (!common.empty())
    shown.common_frequencies = sql::Datum::Array(sql::oid::kFloat4, std::move(frequencies));
  shown.histogram = ArrayOfKeys(rows, column.type(), statistics.histogram);
  return shown;
}

template <typename Visit>
void ForEachAnalyzedColumn(const RowMaker& rows, const TableDescriptor& table, const Visit& visit) {
  if (table.is_virtual) return;
  const TableStatistics statistics(rows.catalog(), table);
  if (statistics.rows().value_or(0) == 0) return;
  for (const ColumnDescriptor& column : VisibleColumns(table)) {
    if (const auto known = statistics.Column(column))
      visit(column, Show(rows, column, *known, *statistics.rows()));
  }
}

// The values are samples of all rows, so they are only for a role that may read all of those.
void PgStats(RowMaker& rows) {
  // Today's grants say nothing about the columns and tables that have been dropped since.
  if (rows.catalog().present() != nullptr)
    return rows.Fail(sql::FeatureNotSupported("reading pg_stats in the past"));
  ForEachTable(rows, "", "tablename", [&rows](const TableDescriptor& table) {
    if (rows.lookup() != nullptr &&
        rows.lookup()->IsSubjectToPolicies(rows.context().session->CurrentRoleOid(), table.oid)) {
      return;
    }
    if (rows.IsOtherTemporarySchema(table.schema_oid)) return;
    ForEachAnalyzedColumn(rows, table, [&](const auto& column, const ShownStatistics& shown) {
      if (!rows.Holds(sql::ObjectClass::kRelation, table.oid, "r", table.AttNum(column.id))) return;
      rows.Add().Str("schemaname", table.schema).Str("tablename", table.name);
      rows.Str("attname", column.name).Bool("inherited", false).Int("avg_width", shown.width);
      rows.Set("null_frac", shown.null_fraction).Set("n_distinct", shown.distinct);
      rows.Set("most_common_vals", shown.common_values);
      rows.Set("most_common_freqs", shown.common_frequencies);
      rows.Set("histogram_bounds", shown.histogram);
    });
  });
}

void PgStatistic(RowMaker& rows) {
  constexpr int kCommonValuesKind = 1, kHistogramKind = 2;
  ForEachTable(rows, "starelid", "", [&](const TableDescriptor& table) {
    ForEachAnalyzedColumn(rows, table, [&](const auto& column, const ShownStatistics& shown) {
      rows.Add().Int("starelid", table.oid).Int("staattnum", table.AttNum(column.id));
      rows.Set("stanullfrac", shown.null_fraction).Set("stadistinct", shown.distinct);
      rows.Int("stawidth", shown.width.value_or(0));
      rows.Int("stakind1", shown.common_values.is_null() ? 0 : kCommonValuesKind);
      rows.Set("stavalues1", shown.common_values).Set("stanumbers1", shown.common_frequencies);
      rows.Int("stakind2", shown.histogram.is_null() ? 0 : kHistogramKind);
      rows.Set("stavalues2", shown.histogram);
    });
  });
}

}  // namespace

std::vector<VirtualSource> ColumnStatisticsSources() {
  return {{"pg_stats", PgStats, {"tablename"}}, {"pg_statistic", PgStatistic, {"starelid"}}};
}

}  // namespace borealis::catalog
