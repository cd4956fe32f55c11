// Gives the columns of a new snapshot the run-time form of their types and collations.
#include <algorithm>
#include <utility>

#include "writer-node/catalog/snapshot_contents.h"
#include "writer-node/catalog/sql_types.h"

namespace borealis::catalog {
namespace {

template <typename Column>
bool NeedsLink(const Column& column) {
  return column.type_oid >= kFirstUserOid || column.collation != 0;
}

bool NeedsLinks(const TableDescriptor& table) {
  return std::ranges::any_of(table.columns, NeedsLink<ColumnDescriptor>) ||
         std::ranges::any_of(table.secondary, [](const IndexDescriptor& index) {
           return std::ranges::any_of(index.columns, NeedsLink<IndexColumn>);
         });
}

TypeLink MakeLink(const CatalogSnapshot& catalog, Oid oid, int32_t typmod, Oid collation) {
  sql::Type type = FindSqlType(catalog, oid).value_or(sql::Type{oid});
  type.typmod = typmod;
  if (collation != 0) type.collation = FindSqlCollation(catalog, collation);
  return std::make_shared<const sql::Type>(std::move(type));
}

void LinkTable(const CatalogSnapshot& catalog, TableDescriptor table, DatabaseContents* contents) {
  for (ColumnDescriptor& column : table.columns) {
    if (!NeedsLink(column)) continue;
    column.link = MakeLink(catalog, column.type_oid, column.typmod, column.collation);
    contents->types_in_use.Put(column.type_oid, true);
  }
  for (IndexDescriptor& index : table.secondary) {
    for (IndexColumn& key : index.columns) {
      if (!NeedsLink(key)) continue;
      const ColumnDescriptor* column = table.FindColumn(key.column);
      key.link = column != nullptr
                     ? MakeLink(catalog, column->type_oid, column->typmod, key.collation)
                     : MakeLink(catalog, key.type_oid, key.typmod, key.collation);
    }
  }
  const TableId id = table.id;
  contents->tables.Put(id, std::make_shared<const TableDescriptor>(std::move(table)));
}

}  // namespace

void LinkTypes(const std::shared_ptr<ClusterContents>& cluster) {
  for (auto& [database, stale] : std::exchange(cluster->stale_links, {})) {
    const CatalogSnapshot unlinked(cluster, database);
    if (stale.all) {
      stale.tables.clear();
      for (const auto& [id, table] : unlinked.tables()) stale.tables.push_back(id);
    }
    std::shared_ptr<DatabaseContents> linked;
    for (const TableId id : stale.tables) {
      const TablePtr table = unlinked.FindTable(id);
      if (table == nullptr || !NeedsLinks(*table)) continue;
      if (linked == nullptr)
        linked = std::make_shared<DatabaseContents>(**cluster->contents.Find(database));
      LinkTable(unlinked, *table, linked.get());
    }
    if (linked != nullptr) cluster->contents.Put(database, std::move(linked));
  }
}

}  // namespace borealis::catalog
