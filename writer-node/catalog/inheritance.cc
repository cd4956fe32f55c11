#include "writer-node/catalog/inheritance.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "writer-node/catalog/partition_map.h"

namespace borealis::catalog {
namespace {

std::vector<TablePtr> FollowLinks(const CatalogSnapshot& catalog, const TableDescriptor& table,
                                  std::vector<TableId> TableDescriptor::*links) {
  std::vector<TablePtr> all;
  std::set<TableId> seen;
  for (size_t i = 0; i <= all.size(); ++i) {
    for (const TableId id : (i == 0 ? table : *all[i - 1]).*links) {
      TablePtr found = seen.insert(id).second ? catalog.FindTable(id) : nullptr;
      if (found != nullptr) all.push_back(std::move(found));
    }
  }
  return all;
}

}  // namespace

std::vector<TablePtr> ChildrenOf(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  std::vector<TablePtr> children;
  for (const TableId id : table.children) {
    // The temporary tables of a crashed session are removed without a look at their parents.
    if (TablePtr child = catalog.FindTable(id)) children.push_back(std::move(child));
  }
  return children;
}

std::vector<TablePtr> DescendantsOf(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  return FollowLinks(catalog, table, &TableDescriptor::children);
}

std::vector<TablePtr> AncestorsOf(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  return FollowLinks(catalog, table, &TableDescriptor::parents);
}

std::vector<TablePtr> PartitionAncestorsOf(const CatalogSnapshot& catalog,
                                           const TableDescriptor& table) {
  return table.is_partition() ? AncestorsOf(catalog, table) : std::vector<TablePtr>();
}

std::vector<TablePtr> LeavesOf(const CatalogSnapshot& catalog, const TablePtr& table) {
  if (!table->is_partitioned()) return {table};
  std::vector<TablePtr> leaves = DescendantsOf(catalog, *table);
  std::erase_if(leaves, [](const TablePtr& each) { return each->is_partitioned(); });
  return leaves;
}

bool HasRowSecurityOver(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  const auto restricts = [](const TablePtr& above) { return above->row_security; };
  return table.row_security || std::ranges::any_of(AncestorsOf(catalog, table), restricts);
}

int InheritCount(const CatalogSnapshot& catalog, const TableDescriptor& table,
                 const ColumnDescriptor& column) {
  return static_cast<int>(std::ranges::count_if(table.parents, [&](TableId id) {
    const TablePtr parent = catalog.FindTable(id);
    return parent != nullptr && parent->FindColumn(column.name) != nullptr;
  }));
}

int InheritCount(const CatalogSnapshot& catalog, const TableDescriptor& table,
                 const ConstraintDescriptor& constraint) {
  if (constraint.type != ConstraintType::kCheck) return constraint.parent != 0 ? 1 : 0;
  return static_cast<int>(std::ranges::count_if(table.parents, [&](TableId id) {
    const TablePtr parent = catalog.FindTable(id);
    return parent != nullptr && FindInheritableCheck(*parent, constraint.name) != nullptr;
  }));
}

const ConstraintDescriptor* FindInheritableCheck(const TableDescriptor& table,
                                                 std::string_view name) {
  const ConstraintDescriptor* found = table.FindConstraint(name);
  const bool inheritable =
      found != nullptr && found->type == ConstraintType::kCheck && !found->no_inherit;
  return inheritable ? found : nullptr;
}

std::vector<ColumnId> SameColumnsIn(const TableDescriptor& from, std::vector<ColumnId> columns,
                                    const TableDescriptor& to) {
  for (ColumnId& id : columns) id = to.FindColumn(from.FindColumn(id)->name)->id;
  return columns;
}

const IndexDescriptor* AttachedIndex(const TableDescriptor& partition, Oid parent_index) {
  if (partition.primary.parent == parent_index) return &partition.primary;
  const auto found = std::ranges::find(partition.secondary, parent_index, &IndexDescriptor::parent);
  return found == partition.secondary.end() ? nullptr : &*found;
}

const ConstraintDescriptor* AttachedConstraint(const TableDescriptor& partition,
                                               Oid parent_constraint) {
  const auto found =
      std::ranges::find(partition.constraints, parent_constraint, &ConstraintDescriptor::parent);
  return found == partition.constraints.end() ? nullptr : &*found;
}

std::vector<InboundForeignKey> ForeignKeysToRowsOf(const CatalogSnapshot& catalog,
                                                   const TableDescriptor& table) {
  std::vector<InboundForeignKey> keys = catalog.ForeignKeysTo(table.id);
  for (const TablePtr& ancestor : PartitionAncestorsOf(catalog, table)) {
    std::ranges::move(catalog.ForeignKeysTo(ancestor->id), std::back_inserter(keys));
  }
  return keys;
}

// A unique index of a partitioned table has all columns of the partition keys of all levels.
std::optional<IndexRef> RouteReference(const CatalogSnapshot& catalog,
                                       const TableDescriptor& partitioned,
                                       const ConstraintDescriptor& key, const sql::Row& values) {
  const TableDescriptor* table = &partitioned;
  const IndexDescriptor* index = partitioned.FindIndex(key.index);
  for (sql::Row partition_key;; partition_key.clear()) {
    for (const PartitionColumn& part : table->partition_key) {
      const ColumnId column = partitioned.FindColumn(table->FindColumn(part.column)->name)->id;
      const auto at = std::ranges::find(key.ref_columns, column) - key.ref_columns.begin();
      partition_key.push_back(values[static_cast<size_t>(at)]);
    }
    const std::shared_ptr<const PartitionMap> map = catalog.PartitionsOf(*table);
    const std::optional<size_t> found = map->Find(partition_key);
    if (!found) return std::nullopt;
    const TablePtr& partition = map->partitions()[*found];
    index = AttachedIndex(*partition, index->oid);
    if (index == nullptr) return std::nullopt;
    if (!partition->is_partitioned()) return IndexRef{partition, index->id};
    table = partition.get();
  }
}

}  // namespace borealis::catalog
