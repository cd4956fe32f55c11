// Chooses the mode in which a statement locks the tables that it changes.
#pragma once

#include "common/wire/lock_messages.h"
#include "writer-node/parser/ast.h"

namespace borealis::ddl {

wire::LockKind LockModeOf(const parser::Statement& statement);

// Returns whether the statement does its work in transactions of its own, while the session's only
// holds its lock.
bool RunsInSteps(const parser::Statement& statement);

}  // namespace borealis::ddl
