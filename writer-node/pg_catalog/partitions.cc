// Partitions and inheritance: pg_inherits and pg_partitioned_table.
#include "writer-node/catalog/partition_map.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

void AddInheritsRows(RowMaker& rows, const TableDescriptor& table) {
  for (size_t i = 0; i < table.parents.size(); ++i) {
    const TablePtr parent = rows.catalog().FindTable(table.parents[i]);
    if (parent == nullptr) continue;
    rows.Add().Int("inhrelid", table.oid).Int("inhparent", parent->oid).Count("inhseqno", i + 1);
  }
  for (const IndexDescriptor* index : VisibleIndexes(table)) {
    if (index->parent == 0) continue;
    rows.Add().Int("inhrelid", index->oid).Int("inhparent", index->parent).Int("inhseqno", 1);
  }
}

void PgInherits(RowMaker& rows) {
  const CatalogSnapshot& catalog = rows.catalog();
  const std::optional<Oid> child = rows.OidKey("inhrelid");
  const std::optional<Oid> key = child ? child : rows.OidKey("inhparent");
  if (!key) {
    for (const auto& [id, table] : catalog.tables()) AddInheritsRows(rows, *table);
    return;
  }
  const std::optional<RelationEntry> relation = FindRelationEntry(catalog, *key);
  if (!relation || relation->table == nullptr) return;
  if (child) return AddInheritsRows(rows, *relation->table);
  for (const TableId id : relation->table->children) {
    if (const TablePtr table = catalog.FindTable(id)) AddInheritsRows(rows, *table);
  }
}

void PgPartitionedTable(RowMaker& rows) {
  ForEachTable(rows, "partrelid", "", [&rows](const TableDescriptor& table) {
    if (!table.is_partitioned()) return;
    const char* method = table.partition_strategy == PartitionStrategy::kHash ? "hash" : "btree";
    std::vector<int64_t> columns, classes, collations;
    std::string expressions;
    for (const PartitionColumn& part : table.partition_key) {
      IndexColumn key{part.column, false, false, part.expression_sql, part.type_oid, part.typmod};
      key.collation = part.collation;
      const ColumnDescriptor column = IndexedColumn(table, key);
      const OperatorClassEntry* operator_class =
          FindOperatorClassEntry(rows.catalog(), method, part.opclass, column.type_oid);
      columns.push_back(part.column ? table.AttNum(part.column) : 0);
      classes.push_back(operator_class != nullptr ? operator_class->oid : 0);
      collations.push_back(ColumnCollation(rows.catalog(), column));
      if (!part.column) expressions += (expressions.empty() ? "" : ", ") + part.expression_sql;
    }
    const TablePtr fallback = rows.catalog().PartitionsOf(table)->default_partition();
    rows.Add().Int("partrelid", table.oid).Count("partnatts", columns.size());
    rows.Char("partstrat", static_cast<char>(table.partition_strategy));
    rows.Int("partdefid", fallback != nullptr ? fallback->oid : 0).Ints("partattrs", columns);
    rows.Ints("partclass", classes).Ints("partcollation", collations);
    rows.NonEmpty("partexprs", MakeTree(TreeForm::kList, 0, expressions));
  });
}

}  // namespace

std::vector<VirtualSource> PartitionSources() {
  return {
      {"pg_inherits", PgInherits, {"inhrelid", "inhparent"}},
      {"pg_partitioned_table", PgPartitionedTable, {"partrelid"}},
  };
}

}  // namespace borealis::catalog
