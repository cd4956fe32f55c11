// Runs the commands of ALTER TABLE that concern one column. Each changes `table`, which the caller
// stores.
#pragma once

#include <vector>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

using AlterFunction = SqlStatus(Context& c, TableDescriptor* table,
                                const parser::AlterCommand& command);

AlterFunction AddColumn;
AlterFunction SetColumnDefault;  // also DROP DEFAULT
AlterFunction SetColumnNotNull;  // also DROP NOT NULL
AlterFunction AddIdentity;
AlterFunction SetIdentity;
AlterFunction DropIdentity;
AlterFunction DropExpression;
AlterFunction SetStatistics;
AlterFunction SetStorage;

// Runs all ALTER COLUMN ... TYPE commands of a statement in one pass over the rows, and stores the
// table. Their USING expressions read `original`, the table as it was before the statement.
SqlStatus AlterColumnTypes(Context& c, const TableDescriptor& original,
                           const std::vector<const parser::AlterCommand*>& commands);

// Fails with 0A000 if an index or a stored column holds rows of the relation: they are stored by
// position.
SqlStatus CheckRowTypeIsNotStored(const Context& c, const TableDescriptor& table);

}  // namespace borealis::ddl
