// Declares the utility statements that name tables and change no definition.
#pragma once

#include "writer-node/parser/ast_utility.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {

// Requires a transaction block.
sql::SqlStatus ExecuteLock(StatementContext& context, const parser::LockStmt& stmt);
// Runs VACUUM and ANALYZE.
sql::SqlStatus ExecuteVacuum(StatementContext& context, const parser::VacuumStmt& stmt);

}  // namespace borealis::session
