// Runs the commands of ALTER TABLE that concern one column. Each changes `table`, which the caller
// stores.
#pragma once

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

using AlterFunction = SqlStatus(Context& c, TableDescriptor* table,
                                const parser::AlterCommand& command);

AlterFunction AddColumn;
AlterFunction AlterColumnType;
AlterFunction SetColumnDefault;  // also DROP DEFAULT
AlterFunction SetColumnNotNull;  // also DROP NOT NULL
AlterFunction AddIdentity;
AlterFunction SetIdentity;
AlterFunction DropIdentity;
AlterFunction DropExpression;
AlterFunction SetStatistics;
AlterFunction SetStorage;

// Fails with 0A000 if a stored column holds rows of the relation: they are stored by position.
SqlStatus CheckRowTypeIsNotStored(const Context& c, const TableDescriptor& table);

}  // namespace borealis::ddl
