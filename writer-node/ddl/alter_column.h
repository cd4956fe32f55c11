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
AlterFunction ChangeColumnOptions;
AlterFunction SetStorage;

// Adds a column that a parent has gained, and gives the rows their values for it.
SqlStatus AddInheritedColumn(Context& c, TableDescriptor* table, const ColumnDescriptor& of_parent);

// Runs all ALTER COLUMN ... TYPE commands of a statement in one pass over the rows of each table,
// and stores the tables. Their USING expressions read `originals`: the named table and those below
// it, as they were before the statement.
SqlStatus AlterColumnTypes(Context& c, const std::vector<TablePtr>& originals,
                           const std::vector<const parser::AlterCommand*>& commands);

// Fails with 0A000 if an index or a stored column holds rows of the relation: they are stored by
// position.
SqlStatus CheckRowTypeIsNotStored(const Context& c, const TableDescriptor& table);

}  // namespace borealis::ddl
