// Binds the tables below a partitioned table or an inheritance parent, and partition constraints.
#pragma once

#include <vector>

#include "writer-node/binder/binder.h"
#include "writer-node/binder/family.h"

namespace borealis::binder {

class Binder;

// Returns the partition constraint of a table; nothing unless it is a partition.
sql::SqlResult<std::vector<PartitionCheck>> BindPartitionChecks(const catalog::TablePtr& table,
                                                                const BindOptions& options);

// The rest is private to this module, and throws BindFailure. The statement comes to depend on the
// tables involved.

std::vector<PartitionCheck> BindPartitionChecks(Binder& binder, const catalog::TablePtr& table);
FamilyPtr BindFamily(Binder& binder, const catalog::TablePtr& table);
// Makes the statement depend on a table and on its partitions.
void NoteWithPartitions(Binder& binder, const catalog::TablePtr& table);

// Makes an item of FROM read the tables below its table too, if there can be any and `name` lacks
// ONLY. Returns the number of its column `tableoid`, or -1 if it reads one table.
int IncludeDescendants(Binder& binder, const parser::RelationName& name, From* from,
                       const Query* owner);

}  // namespace borealis::binder
