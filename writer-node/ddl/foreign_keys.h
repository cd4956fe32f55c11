// Defines foreign keys.
#pragma once

#include "writer-node/ddl/constraints.h"

namespace borealis::ddl {

// Adds a foreign key to `table`, which the caller stores. Unless `is_new`, validates the rows.
SqlStatus AddForeignKey(Context& c, TableDescriptor* table, const ConstraintClause& clause,
                        bool is_new);

// Fails with 42804 unless the columns of a foreign key can be compared with the parent's.
SqlStatus CheckForeignKeyTypes(const TableDescriptor& table, const ConstraintDescriptor& key,
                               const TableDescriptor& parent);

// Locks the table that a foreign key references, with its partitions. Does nothing for a constraint
// of another type.
SqlStatus LockReferenced(Context& c, const ConstraintDescriptor& key, LockKind mode);

}  // namespace borealis::ddl
