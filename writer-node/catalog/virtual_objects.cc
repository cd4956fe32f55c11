#include "writer-node/catalog/virtual_objects.h"

#include <algorithm>
#include <cmath>

#include "common/sql/collation.h"
#include "common/sql/extensions/extension_types.h"
#include "common/sql/io.h"
#include "writer-node/catalog/native_extensions.h"
#include "writer-node/catalog/statistics.h"
#include "writer-node/catalog/virtual_tables.h"

namespace borealis::catalog {
namespace {

TypeEntry BuiltinTypeEntry(const sql::TypeInfo& info) {
  TypeEntry entry;
  entry.oid = info.oid;
  entry.name = info.name;
  entry.type_type = info.type_type;
  entry.category = static_cast<char>(info.category);
  entry.length = info.length;
  entry.by_value = info.by_value;
  entry.align = info.align;
  entry.element = info.element;
  entry.array = info.array;
  entry.builtin = &info;
  const bool vector = info.oid == sql::oid::kInt2Vector || info.oid == sql::oid::kOidVector;
  if (info.length != -1 || vector) entry.storage = 'p';
  if (info.oid == sql::oid::kNumeric || info.category == sql::TypeCategory::kNetwork) {
    entry.storage = 'm';
  }
  const Oid scalar = info.element != 0 ? info.element : info.oid;
  if (scalar == sql::oid::kName) entry.collation = sql::kCCollationOid;
  if (scalar == sql::oid::kText || scalar == sql::oid::kVarchar || scalar == sql::oid::kBpchar) {
    entry.collation = sql::kDefaultCollationOid;
  }
  return entry;
}

TypeEntry StoredTypeEntry(const CatalogSnapshot& catalog, const TypeDescriptor& type) {
  TypeEntry entry;
  if (type.kind == TypeKind::kDomain) {
    entry = FindTypeEntry(catalog, type.base_type_oid).value_or(TypeEntry());
    entry.element = 0;
    entry.builtin = nullptr;
    entry.table = nullptr;
    if (type.collation != 0) entry.collation = type.collation;
  } else if (type.kind != TypeKind::kEnum) {
    const std::optional<TypeEntry> base = FindTypeEntry(catalog, type.base_type_oid);
    entry.category = 'R';
    entry.align = base && base->align == 'd' ? 'd' : 'i';
  } else {
    entry.category = 'E';
    entry.length = 4;
    entry.by_value = true;
    entry.storage = 'p';
  }
  entry.oid = type.oid;
  entry.name = type.name;
  entry.schema_oid = type.schema_oid;
  entry.schema = type.schema;
  entry.owner = type.owner;
  entry.type_type = static_cast<char>(type.kind);
  entry.array = type.array_oid;
  entry.stored = &type;
  return entry;
}

TypeEntry RowTypeEntry(const TableDescriptor& table) {
  TypeEntry entry;
  entry.oid = table.RowTypeOid();
  entry.name = table.name;
  entry.schema_oid = table.schema_oid;
  entry.schema = table.schema;
  entry.owner = table.owner;
  entry.type_type = 'c';
  entry.category = 'C';
  entry.align = 'd';
  entry.array = table.RowArrayOid();
  entry.table = &table;
  return entry;
}

TypeEntry ArrayTypeEntry(const TypeEntry& element) {
  constexpr size_t kElementNameBytesMax = 62;
  TypeEntry entry;
  entry.oid = element.array;
  entry.name = "_" + std::string(sql::ClipUtf8(element.name, kElementNameBytesMax));
  entry.schema_oid = element.schema_oid;
  entry.schema = element.schema;
  entry.owner = element.owner;
  entry.category = 'A';
  entry.align = element.align == 'd' ? 'd' : 'i';
  entry.element = element.oid;
  entry.collation = element.collation;
  return entry;
}

std::optional<TypeEntry> NamedUserType(const CatalogSnapshot& catalog, std::string_view schema,
                                       std::string_view name) {
  if (const TypePtr type = catalog.FindType(schema, name)) return StoredTypeEntry(catalog, *type);
  const TablePtr table = catalog.FindTable(schema, name);
  if (table == nullptr || table->is_virtual) return std::nullopt;
  return RowTypeEntry(*table);
}

// Statistics have no widths, so sizes are estimated from these.
constexpr double kEntryOverheadBytes = 24;
constexpr double kVariableValueBytes = 32;

double AssumedBytes(const CatalogSnapshot& catalog, const ColumnDescriptor& column) {
  const std::optional<TypeEntry> type = FindTypeEntry(catalog, column.type_oid);
  return type && type->length > 0 ? type->length : kVariableValueBytes;
}

}  // namespace

RelationEntry EntryOf(const TableDescriptor& table, const IndexDescriptor* index) {
  RelationEntry entry{table.oid,   table.name, table.schema_oid, table.schema,
                      table.owner, 'i',        &table,           index};
  if (index == nullptr) {
    entry.kind = RelationKindOf(table);
  } else {
    if (table.is_partitioned()) entry.kind = 'I';
    entry.oid = index->oid;
    entry.name = index->name;
  }
  return entry;
}

RelationEntry EntryOf(const SequenceDescriptor& sequence) {
  return {sequence.oid,    sequence.name,  sequence.schema_oid,
          sequence.schema, sequence.owner, 'S',
          nullptr,         nullptr,        &sequence};
}

std::optional<RelationEntry> FindRelationEntry(const CatalogSnapshot& catalog, Oid oid) {
  if (const TablePtr table = catalog.FindTableByOid(oid)) return EntryOf(*table);
  if (const SequencePtr sequence = catalog.FindSequenceByOid(oid)) return EntryOf(*sequence);
  const std::optional<IndexRef> index = catalog.FindIndexByOid(oid);
  if (!index) return std::nullopt;
  return EntryOf(*index->table, index->table->FindIndex(index->index));
}

std::optional<RelationEntry> FindRelationEntry(const CatalogSnapshot& catalog,
                                               std::string_view schema, std::string_view name) {
  if (const TablePtr table = catalog.FindTable(schema, name)) return EntryOf(*table);
  if (const SequencePtr sequence = catalog.FindSequence(schema, name)) return EntryOf(*sequence);
  const std::optional<IndexRef> index = catalog.FindIndex(schema, name);
  if (!index) return std::nullopt;
  return EntryOf(*index->table, index->table->FindIndex(index->index));
}

std::vector<const IndexDescriptor*> VisibleIndexes(const TableDescriptor& table) {
  std::vector<const IndexDescriptor*> indexes;
  if (table.is_virtual || !table.has_storage()) return indexes;
  if (table.has_primary_key()) indexes.push_back(&table.primary);
  for (const IndexDescriptor& index : table.secondary) indexes.push_back(&index);
  return indexes;
}

std::span<const ColumnDescriptor> VisibleColumns(const TableDescriptor& table) {
  return {table.columns.data(), table.visible_columns()};
}

bool HasInternalTriggers(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  for (const ConstraintDescriptor& constraint : table.constraints) {
    if (constraint.type == ConstraintType::kForeignKey || constraint.deferrable) return true;
  }
  return !table.is_virtual && !catalog.ForeignKeysTo(table.id).empty();
}

std::string_view ForeignKeyActionName(ForeignKeyAction action) {
  switch (action) {
    case ForeignKeyAction::kRestrict:
      return "RESTRICT";
    case ForeignKeyAction::kCascade:
      return "CASCADE";
    case ForeignKeyAction::kSetNull:
      return "SET NULL";
    case ForeignKeyAction::kSetDefault:
      return "SET DEFAULT";
    case ForeignKeyAction::kNoAction:
      break;
  }
  return "NO ACTION";
}

RelationEstimate EstimateRelation(const CatalogSnapshot& catalog, const RelationEntry& relation) {
  if (relation.sequence != nullptr) return {1, 1};
  const TableDescriptor& table = *relation.table;
  if (table.is_virtual || !table.has_storage()) return {};
  const std::optional<double> rows = TableStatistics(catalog, table).rows();
  if (!rows) return {};
  constexpr double kPageBytes = 8192;
  double bytes = kEntryOverheadBytes;
  if (relation.index == nullptr) {
    for (const ColumnDescriptor& column : table.columns) bytes += AssumedBytes(catalog, column);
  } else {
    for (const IndexColumn& key : relation.index->columns) {
      bytes += AssumedBytes(catalog, IndexedColumn(table, key));
    }
  }
  const double pages = std::min<double>(std::ceil(*rows * bytes / kPageBytes), INT32_MAX);
  return {*rows, static_cast<int64_t>(pages)};
}

std::optional<TypeEntry> FindTypeEntry(const CatalogSnapshot& catalog, Oid oid) {
  if (const sql::TypeInfo* info = sql::FindType(oid)) {
    TypeEntry entry = BuiltinTypeEntry(*info);
    if (sql::ExtensionOfType(oid).empty()) return entry;
    const ExtensionPtr extension = catalog.FindExtension(sql::ExtensionOfType(oid));
    if (extension == nullptr) return std::nullopt;
    entry.schema_oid = extension->schema_oid;
    entry.schema = catalog.FindSchemaByOid(extension->schema_oid)->name;
    return entry;
  }
  TypeEntry entry;
  if (const TypePtr type = catalog.FindTypeByOid(oid)) {
    entry = StoredTypeEntry(catalog, *type);
  } else if (const TablePtr table = catalog.FindTableByRowType(oid)) {
    entry = RowTypeEntry(*table);
  } else {
    return std::nullopt;
  }
  return entry.oid == oid ? entry : ArrayTypeEntry(entry);
}

std::optional<TypeEntry> FindTypeEntry(const CatalogSnapshot& catalog, std::string_view schema,
                                       std::string_view name) {
  const sql::TypeInfo* builtin = FindBuiltinType(catalog, schema, name);
  if (builtin != nullptr && builtin->name == name) return FindTypeEntry(catalog, builtin->oid);
  if (auto entry = NamedUserType(catalog, schema, name)) return entry;
  if (!name.starts_with('_')) return std::nullopt;
  const std::optional<TypeEntry> element = NamedUserType(catalog, schema, name.substr(1));
  if (!element) return std::nullopt;
  return ArrayTypeEntry(*element);
}

Oid ColumnCollation(const CatalogSnapshot& catalog, const ColumnDescriptor& column) {
  if (column.collation != 0) return column.collation;
  const std::optional<TypeEntry> type = FindTypeEntry(catalog, column.type_oid);
  return type ? type->collation : 0;
}

std::optional<CollationEntry> FindCollationEntry(const CatalogSnapshot& catalog, Oid oid) {
  if (oid == sql::kDefaultCollationOid) return CollationEntry{"pg_catalog", "default"};
  if (const auto stored = catalog.FindCollationByOid(oid)) {
    return CollationEntry{stored->schema, stored->name};
  }
  const sql::CollationPtr builtin = sql::FindBuiltinCollation(oid);
  if (builtin == nullptr) return std::nullopt;
  return CollationEntry{builtin->schema, builtin->name};
}

ColumnDescriptor IndexedColumn(const TableDescriptor& table, const IndexColumn& key) {
  ColumnDescriptor indexed;
  indexed.type_oid = key.type_oid;
  indexed.typmod = key.typmod;
  if (const ColumnDescriptor* column = table.FindColumn(key.column)) {
    indexed.name = column->name;
    indexed.type_oid = column->type_oid;
    indexed.typmod = column->typmod;
    indexed.collation = column->collation;
  } else {
    // An expression is named after its outermost function.
    const std::string& text = key.expression_sql;
    const size_t end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_0123456789");
    const bool call = end > 0 && end != std::string::npos && text[end] == '(';
    indexed.name = call ? text.substr(0, end) : "expr";
  }
  if (key.collation != 0) indexed.collation = key.collation;
  return indexed;
}

Oid DefaultOid(const TableDescriptor& table, const ColumnDescriptor& column) {
  constexpr Oid kFirstDefaultOid = 0x8000'0000;
  constexpr Oid kColumnsPerTable = 2048;
  const auto number = static_cast<Oid>(table.AttNum(column.id));
  return kFirstDefaultOid | (table.oid * kColumnsPerTable + number);
}

std::string QuoteIdentifier(std::string_view name) {
  return sql::QuoteIdentifier(name);
}

std::string MakeTree(TreeForm form, Oid type, std::string_view text) {
  if (text.empty()) return "";
  return std::string{'{', static_cast<char>(form)} + std::to_string(type) + "}" + std::string(text);
}

std::string DefaultTree(const ColumnDescriptor& column) {
  if (column.identity != 0) return "";
  return MakeTree(TreeForm::kValue, column.type_oid,
                  column.generated_sql.empty() ? column.default_sql : column.generated_sql);
}

}  // namespace borealis::catalog
