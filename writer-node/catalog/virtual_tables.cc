// The registry of virtual tables.
#include "writer-node/catalog/virtual_tables.h"

#include <memory>
#include <sstream>

#include "common/sql/types.h"
#include "writer-node/catalog/virtual_schema.h"

namespace borealis::catalog {
namespace {

// The schema of these views is a name only: the system catalogs list neither it nor them, so that
// tools which dump or compare schemas see nothing that PostgreSQL lacks.
constexpr Oid kBorealisSchemaOid = 12950;
constexpr VirtualShape kBorealisShapes[] = {
    {12951, "conflicts",
     "occurred_at:timestamptz kind:text datname:name schema_name:name table_name:name key:text "
     "waited_ms:int8 pid:int4 writer:text query:text other_pid:int4 other_writer:text "
     "other_query:text"},
    {12952, "throughput",
     "writer:text limited_by:text commits_per_second:float8 shared_per_second:float8 "
     "lock_requests_per_second:float8 cpu:float8 lock_holders:float8 lock_requests:float8 "
     "commits:float8 read_rounds:float8 member_reads:float8"},
    {12953, "hot_keys",
     "writer:text kind:text datname:name schema_name:name table_name:name index_name:name "
     "key:text end_key:text locks:int8 loans:int8 waited_ms:int8"},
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

const std::map<Oid, const VirtualEntry*>& VirtualEntries() {
  return Registered().by_oid;
}

char RelationKindOf(const TableDescriptor& table) {
  if (table.is_partitioned()) return 'p';
  if (!table.is_virtual) return static_cast<char>(table.kind);
  return Registered().by_oid.at(table.oid)->view ? 'v' : 'r';
}

}  // namespace borealis::catalog
