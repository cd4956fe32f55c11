// Chooses the mode in which a statement locks the tables that it changes.
#pragma once

#include <optional>

#include "common/wire/lock_messages.h"
#include "writer-node/parser/ast.h"

namespace borealis::ddl {

// Returns none for a statement that takes its locks itself, in short steps.
std::optional<wire::LockKind> LockModeOf(const parser::Statement& statement);

// Returns whether the statement discards or displaces rows or values, which its transaction may
// have copied before.
bool DiscardsData(const parser::Statement& statement);

}  // namespace borealis::ddl
