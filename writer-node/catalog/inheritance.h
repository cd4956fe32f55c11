// Follows the links between tables and their partitions or inheritance children.
//
// A child has every column of its parents under the same name, and every inheritable check
// constraint too. Positions and ids of columns differ from table to table.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "common/sql/datum.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// Returns the direct children, in the order in which they were added.
std::vector<TablePtr> ChildrenOf(const CatalogSnapshot& catalog, const TableDescriptor& table);
// Returns all tables below `table`, level by level, each once.
std::vector<TablePtr> DescendantsOf(const CatalogSnapshot& catalog, const TableDescriptor& table);
// Returns all tables above `table`, level by level, each once.
std::vector<TablePtr> AncestorsOf(const CatalogSnapshot& catalog, const TableDescriptor& table);
// Returns the partitioned tables above a partition, its parent first; none for any other table.
std::vector<TablePtr> PartitionAncestorsOf(const CatalogSnapshot& catalog,
                                           const TableDescriptor& table);
// Returns the partitions that hold the rows of a partitioned table; for any other, the table.
std::vector<TablePtr> LeavesOf(const CatalogSnapshot& catalog, const TablePtr& table);

// Returns whether the table, or one above it through which its rows are read, has row security.
bool HasRowSecurityOver(const CatalogSnapshot& catalog, const TableDescriptor& table);

// Return how many direct parents a column or constraint of the table comes from.
int InheritCount(const CatalogSnapshot& catalog, const TableDescriptor& table,
                 const ColumnDescriptor& column);
int InheritCount(const CatalogSnapshot& catalog, const TableDescriptor& table,
                 const ConstraintDescriptor& constraint);
// Returns the check constraint of that name if the table's children inherit it, else null.
const ConstraintDescriptor* FindInheritableCheck(const TableDescriptor& table,
                                                 std::string_view name);

// Returns the columns of `to` that have the names of these columns of `from`.
std::vector<ColumnId> SameColumnsIn(const TableDescriptor& from, std::vector<ColumnId> columns,
                                    const TableDescriptor& to);
// Return the part of a partition that belongs to the parent's part with that OID, or null.
const IndexDescriptor* AttachedIndex(const TableDescriptor& partition, Oid parent_index);
const ConstraintDescriptor* AttachedConstraint(const TableDescriptor& partition,
                                               Oid parent_constraint);

// Returns the foreign keys that point at the table or at a partitioned table above it.
std::vector<InboundForeignKey> ForeignKeysToRowsOf(const CatalogSnapshot& catalog,
                                                   const TableDescriptor& table);
// Returns the index of the leaf partition in which a foreign key finds `values`, which are in the
// order of key.ref_columns and have their types; none if no partition would hold them.
std::optional<IndexRef> RouteReference(const CatalogSnapshot& catalog,
                                       const TableDescriptor& partitioned,
                                       const ConstraintDescriptor& key, const sql::Row& values);

}  // namespace borealis::catalog
