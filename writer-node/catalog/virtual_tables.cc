// The registry of virtual tables, and reading them.
#include "writer-node/catalog/virtual_tables.h"

#include <algorithm>
#include <memory>
#include <sstream>

#include "common/sql/types.h"
#include "writer-node/catalog/virtual_schema.h"

namespace borealis::catalog {
namespace {

// After this many keys, a reader computes the whole table once, since a source's answer to one key
// may take time in proportion to the catalog.
constexpr size_t kSingleLookupsMax = 64;

// The schema of these views is a name only: the system catalogs list neither it nor them, so that
// tools which dump or compare schemas see nothing that PostgreSQL lacks.
constexpr Oid kBorealisSchemaOid = 12950;
constexpr VirtualShape kBorealisShapes[] = {
    {12951, "conflicts",
     "occurred_at:timestamptz kind:text datname:name schema_name:name table_name:name key:text "
     "waited_ms:int8 pid:int4 writer:text query:text other_pid:int4 other_writer:text "
     "other_query:text"},
};

sql::Datum ZeroOfType(const sql::TypeInfo& type) {
  if (type.kind == sql::DatumKind::kBool) return sql::Datum::Bool(false);
  if (type.kind == sql::DatumKind::kInt) return sql::Datum::Int(0);
  if (type.kind == sql::DatumKind::kDouble) return sql::Datum::Double(0);
  if (type.kind == sql::DatumKind::kString) return sql::Datum::String("");
  if (type.kind == sql::DatumKind::kArray) return sql::Datum::Array(type.element, {});
  return {};
}

VirtualEntry MakeVirtualEntry(const VirtualShape& shape, Oid schema, bool view) {
  auto table = std::make_shared<TableDescriptor>();
  table->oid = shape.oid;
  table->schema = schema == kPgCatalogSchemaOid ? "pg_catalog" : "information_schema";
  if (schema == kBorealisSchemaOid) table->schema = "borealis";
  table->schema_oid = schema;
  table->name = shape.name;
  table->is_virtual = true;
  VirtualEntry entry;
  std::istringstream words(shape.columns);
  for (std::string word; words >> word;) {
    ColumnDescriptor column;
    column.id = table->next_column;
    table->next_column = table->next_column.Next();
    column.not_null = !view && !word.ends_with('?');
    if (word.ends_with('?')) word.pop_back();
    const size_t colon = word.find(':');
    column.name = word.substr(0, colon);
    // Columns of PostgreSQL's internal types, such as anyarray, are always NULL here.
    const std::string type_name = word.substr(colon + 1);
    const sql::TypeInfo* type = sql::FindType(type_name);
    if (type_name == "char") type = sql::FindType(sql::oid::kChar);
    if (type == nullptr || type->type_type == 'p') type = sql::FindType(sql::oid::kText);
    column.type_oid = type->oid;
    entry.blank.push_back(column.not_null ? ZeroOfType(*type) : sql::Datum());
    entry.positions[column.name] = table->columns.size();
    table->columns.push_back(std::move(column));
  }
  entry.table = std::move(table);
  entry.view = view;
  return entry;
}

struct VirtualRegistry {
  // The names of the schemas' tables do not overlap.
  std::map<std::string, VirtualEntry, std::less<>> by_name;
  std::map<Oid, const VirtualEntry*> by_oid;
  std::vector<TablePtr> all;

  VirtualRegistry() {
    AddShapes(SystemTableShapes(), kPgCatalogSchemaOid, false);
    AddShapes(SystemViewShapes(), kPgCatalogSchemaOid, true);
    AddShapes(InformationSchemaShapes(), kInformationSchemaOid, true);
    for (const auto& [oid, entry] : by_oid) all.push_back(entry->table);
    AddShapes(kBorealisShapes, kBorealisSchemaOid, true);
    for (const auto family : {RelationSources, PartitionSources, TypeSources, RoutineSources,
                              AccessSources, DependencySources, ActivitySources, LockSources,
                              ReplicationSources, InformationTableSources, CodeSources,
                              InformationConstraintSources, InformationPrivilegeSources}) {
      for (const VirtualSource& source : family()) by_name.at(source.name).source = source;
    }
  }

  void AddShapes(std::span<const VirtualShape> shapes, Oid schema, bool view) {
    for (const VirtualShape& shape : shapes) {
      const auto [it, added] = by_name.emplace(shape.name, MakeVirtualEntry(shape, schema, view));
      BOREALIS_CHECK(added);
      by_oid[shape.oid] = &it->second;
    }
  }
};

const VirtualRegistry& Registered() {
  static const VirtualRegistry* const registry = new VirtualRegistry();
  return *registry;
}

sql::SqlResult<std::vector<sql::Row>> Produce(const VirtualEntry& entry,
                                              const VirtualContext& context,
                                              std::string_view key_column = {},
                                              const sql::Datum& key = {}) {
  RowMaker rows(entry, context, key_column, key);
  if (entry.source.produce != nullptr) entry.source.produce(rows);
  return rows.Take();
}

// Requires an integer or a string.
std::string LookupKeyText(const sql::Datum& value) {
  if (value.kind() == sql::DatumKind::kInt) return std::to_string(value.int_value());
  return std::string(value.string_value());
}

}  // namespace

TablePtr FindVirtualTable(std::string_view schema, std::string_view name) {
  if (schema != "pg_catalog" && schema != "information_schema" && schema != "borealis")
    return nullptr;
  const auto& tables = Registered().by_name;
  const auto it = tables.find(name);
  return it == tables.end() || it->second.table->schema != schema ? nullptr : it->second.table;
}

TablePtr FindVirtualTable(Oid oid) {
  if (oid >= kFirstUserOid) return nullptr;
  const auto& tables = Registered().by_oid;
  const auto it = tables.find(oid);
  return it == tables.end() ? nullptr : it->second->table;
}

const std::vector<TablePtr>& VirtualTables() {
  return Registered().all;
}

char RelationKindOf(const TableDescriptor& table) {
  if (table.is_partitioned()) return 'p';
  if (!table.is_virtual) return static_cast<char>(table.kind);
  return Registered().by_oid.at(table.oid)->view ? 'v' : 'r';
}

std::vector<sql::Row> VirtualRows(const TableDescriptor& table, const VirtualContext& context) {
  auto rows = Produce(*Registered().by_oid.at(table.oid), context);
  return rows.ok() ? std::move(*rows) : std::vector<sql::Row>();
}

int VirtualKeyRank(const TableDescriptor& table, size_t column) {
  const ColumnDescriptor& key = table.columns[column];
  const auto& keys = Registered().by_oid.at(table.oid)->source.keys;
  const auto found = std::find(keys.begin(), keys.end(), key.name);
  if (found != keys.end()) return 1 + static_cast<int>(keys.end() - found);
  return key.type_oid == sql::oid::kOid || key.type_oid == sql::oid::kName ? 1 : 0;
}

sql::SqlResult<const VirtualTableReader::Rows*> VirtualTableReader::All() {
  if (!all_) {
    SQL_ASSIGN_OR_RETURN(all_, Produce(*Registered().by_oid.at(oid_), context_));
  }
  return &*all_;
}

sql::SqlResult<const VirtualTableReader::Rows*> VirtualTableReader::Lookup(size_t column,
                                                                           const sql::Datum& key) {
  static const Rows* const none = new Rows();
  if (key.is_null()) return none;
  const VirtualEntry& entry = *Registered().by_oid.at(oid_);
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
