// Decides which calls on jsonb and which regular expressions members run. Their cost depends on
// more than the sizes of their arguments, so one argument must be a constant that bounds it.
#pragma once

#include <cstddef>

#include "common/sql/expr.h"

namespace borealis::fragment {

// Each keeps an automaton of up to a few MiB while its fragment runs.
inline constexpr size_t kRegexesMax = 8;  // of one fragment

// Returns whether the function is `~`, `~*` or one of their negations, on text.
bool IsRegexOperator(const sql::Function* function);
// Returns whether the node is such a call that members run. Its types are left to the caller.
bool IsBoundedCall(const sql::Expr& node);

}  // namespace borealis::fragment
