#include "writer-node/pg_catalog/reader.h"

#include <algorithm>

#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

// After this many keys, a reader computes the whole table once, since a source's answer to one key
// may take time in proportion to the catalog.
constexpr size_t kSingleLookupsMax = 64;

std::map<std::string_view, VirtualSource> CollectSources() {
  std::map<std::string_view, VirtualSource> sources;
  for (const auto family :
       {RelationSources, PartitionSources, TypeSources, RoutineSources, AccessSources,
        DependencySources, ActivitySources, UsageSources, SessionDetailSources,
        ColumnStatisticsSources, LockSources, ReplicationSources, InformationTableSources,
        CodeSources, InformationConstraintSources, InformationPrivilegeSources}) {
    for (const VirtualSource& source : family()) sources[source.name] = source;
  }
  // A misspelt name would leave its table empty.
  const auto has_source = [&](const auto& entry) {
    return sources.contains(entry.second->table->name);
  };
  BOREALIS_CHECK(std::ranges::count_if(VirtualEntries(), has_source) == std::ssize(sources));
  return sources;
}

// The names of the schemas' tables do not overlap.
const VirtualSource& SourceOf(const TableDescriptor& table) {
  static const auto* const sources = new auto(CollectSources());
  static const auto* const none = new VirtualSource{nullptr, nullptr};
  const auto found = sources->find(table.name);
  return found == sources->end() ? *none : found->second;
}

sql::SqlResult<std::vector<sql::Row>> Produce(const VirtualEntry& entry,
                                              const VirtualContext& context,
                                              std::string_view key_column = {},
                                              const sql::Datum& key = {}) {
  RowMaker rows(entry, context, key_column, key);
  if (const auto produce = SourceOf(*entry.table).produce) produce(rows);
  return rows.Take();
}

// Requires an integer or a string.
std::string LookupKeyText(const sql::Datum& value) {
  if (value.kind() == sql::DatumKind::kInt) return std::to_string(value.int_value());
  return std::string(value.string_value());
}

}  // namespace

std::vector<sql::Row> VirtualRows(const TableDescriptor& table, const VirtualContext& context) {
  auto rows = Produce(*VirtualEntries().at(table.oid), context);
  return rows.ok() ? std::move(*rows) : std::vector<sql::Row>();
}

int VirtualKeyRank(const TableDescriptor& table, size_t column) {
  const ColumnDescriptor& key = table.columns[column];
  const auto& keys = SourceOf(table).keys;
  const auto found = std::find(keys.begin(), keys.end(), key.name);
  if (found != keys.end()) return 1 + static_cast<int>(keys.end() - found);
  return key.type_oid == sql::oid::kOid || key.type_oid == sql::oid::kName ? 1 : 0;
}

sql::SqlResult<const VirtualTableReader::Rows*> VirtualTableReader::All() {
  if (!all_) {
    SQL_ASSIGN_OR_RETURN(all_, Produce(*VirtualEntries().at(oid_), context_));
  }
  return &*all_;
}

sql::SqlResult<const VirtualTableReader::Rows*> VirtualTableReader::Lookup(size_t column,
                                                                           const sql::Datum& key) {
  static const Rows* const none = new Rows();
  if (key.is_null()) return none;
  const VirtualEntry& entry = *VirtualEntries().at(oid_);
  const std::string text = LookupKeyText(key);
  Index& index = indexes_[column];
  if (const auto it = index.rows.find(text); it != index.rows.end()) return &it->second;
  if (index.complete) return none;
  if (VirtualKeyRank(*entry.table, column) > 1 && index.rows.size() < kSingleLookupsMax) {
    SQL_ASSIGN_OR_RETURN(Rows rows,
                         Produce(entry, context_, entry.table->columns[column].name, key));
    std::erase_if(rows, [&](const sql::Row& row) {
      return row[column].is_null() || LookupKeyText(row[column]) != text;
    });
    return &(index.rows[text] = std::move(rows));
  }
  SQL_ASSIGN_OR_RETURN(const Rows* all, All());
  std::map<std::string, Rows> grouped;
  for (const sql::Row& row : *all) {
    if (!row[column].is_null()) grouped[LookupKeyText(row[column])].push_back(row);
  }
  index.rows.merge(grouped);  // keeps the results that were handed out
  index.complete = true;
  return &index.rows[text];
}

}  // namespace borealis::catalog
