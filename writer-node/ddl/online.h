// Runs the statements that work beside a table's writers. docs/design/online-ddl.md.
#pragma once

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

SqlStatus CreateIndexConcurrently(Context& c, const parser::CreateIndexStmt& statement);
// Rebuilds one index of the table or, with no id, all valid ones.
SqlStatus ReindexConcurrently(Context& c, TableId table, IndexId only);
// Runs an ALTER TABLE that only validates constraints, if the transaction has written nothing.
// Returns false, with nothing done, for any other.
SqlResult<bool> ValidateBesideWriters(Context& c, const parser::AlterTableStmt& statement);

}  // namespace borealis::ddl
