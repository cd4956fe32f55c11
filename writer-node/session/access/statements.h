// Declares the statements on databases, roles, privileges, owners and comments.
#pragma once

#include <string>
#include <string_view>

#include "writer-node/parser/ast_base.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {

// Returns the command tag of such a statement, and an empty string for any other.
std::string_view AccessStatementTag(const parser::Statement& statement);
// Requires that AccessStatementTag() is not empty.
sql::SqlStatus ExecuteAccessStatement(StatementContext& context,
                                      const parser::Statement& statement);

}  // namespace borealis::session
