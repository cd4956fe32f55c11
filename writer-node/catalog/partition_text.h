// Writes partition bounds as SQL text.
#pragma once

#include <string>

#include "common/sql/io.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// Returns "FOR VALUES ..." or "DEFAULT". Requires a partition.
std::string PartitionBoundText(const CatalogSnapshot& catalog, const TableDescriptor& partition,
                               const sql::IoContext& io);

// Returns the condition that the bounds of the table and of its ancestors put on its rows, in the
// form of a stored expression; empty if they admit every row.
std::string PartitionConstraintSql(const CatalogSnapshot& catalog, const TableDescriptor& table);

}  // namespace borealis::catalog
