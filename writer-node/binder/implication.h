// Proves that one condition implies another, to decide whether a partial index applies.
#pragma once

#include "common/sql/expr.h"

namespace borealis::binder {

// Returns true only if `conclusion` is true for every row for which `premise` is. It follows AND
// and OR, and knows equal conditions, that a comparison excludes nulls, and comparisons of one
// expression with constants. Both must have their constants folded, and use the same slots.
bool Implies(const sql::Expr& premise, const sql::Expr& conclusion);

}  // namespace borealis::binder
