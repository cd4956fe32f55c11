// Refuses the utility statements that restricted or confined code may not run.
#pragma once

#include "common/sql/error.h"
#include "writer-node/catalog/rights.h"
#include "writer-node/parser/ast.h"

namespace borealis::session {

// Fails with 42501 if code with these rights may not run a statement of this kind.
sql::SqlStatus CheckStatementLimits(const catalog::Rights& rights,
                                    const parser::Statement& statement);

}  // namespace borealis::session
