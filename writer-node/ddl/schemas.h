// Creates schemas, and renames objects or moves them between schemas.
#pragma once

#include <string>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

// Creates the schema alone, and makes it the context's current one for the statement's elements.
SqlStatus CreateSchema(Context& c, const parser::CreateSchemaStmt& statement);
SqlStatus Rename(Context& c, const parser::RenameStmt& statement);
SqlStatus SetSchema(Context& c, const parser::SetSchemaStmt& statement);

// Returns a schema that the current role may change or drop.
SqlResult<SchemaDescriptor> OpenSchema(Context& c, const std::string& name);
// Fails unless a new or renamed schema may have the name.
SqlStatus CheckSchemaName(const Context& c, const std::string& name);

}  // namespace borealis::ddl
