// Defines partition keys and bounds, and attaches and detaches partitions.
#pragma once

#include <string>

#include "writer-node/ddl/alter_column.h"

namespace borealis::ddl {

// ---- partition_keys.cc

// Makes a new table, which has all its columns, a partitioned one.
SqlStatus DefinePartitionKey(Context& c, const parser::PartitionSpec& spec, TableDescriptor* table);
// Returns whether the key has the column or reads it in an expression.
bool IsInPartitionKey(const TableDescriptor& table, const ColumnDescriptor& column);
// Fails if the table is partitioned and has an index or constraint that such a table cannot have.
SqlStatus CheckPartitionedTable(const TableDescriptor& table);

// ---- partition_bounds.cc

// Returns the bound for a new partition of `parent`. It overlaps no other.
SqlResult<catalog::PartitionBound> DefineBound(Context& c, const TableDescriptor& parent,
                                               const std::string& name,
                                               const parser::PartitionBoundSpec& spec);
// Checks the rows of a stored partition, and of the default partition beside it, against their
// bounds. Skips the partition's own if it `is_new`.
SqlStatus ValidateBounds(Context& c, TableId partition, bool is_new);

// ---- attach.cc

AlterFunction AttachPartition;
AlterFunction DetachPartition;
AlterFunction FinalizeDetach;
// Runs ALTER INDEX ... ATTACH PARTITION.
SqlStatus AttachIndex(Context& c, const Relation& parent, const parser::RelationName& name);

// Runs DETACH PARTITION ... CONCURRENTLY. `detach` runs the command on the locked parent.
using AlterRelationFunction = std::function<SqlStatus(Context&, const Relation&)>;
SqlStatus DetachConcurrently(Context& c, const parser::AlterTableStmt& statement,
                             const AlterRelationFunction& detach);

// Waits for the writers of the tables whose foreign keys lead to a partition through its parents.
SqlStatus LockReferencingTables(Context& c, const TableDescriptor& partition);

}  // namespace borealis::ddl
