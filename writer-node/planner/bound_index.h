// Binds the expressions of a table's indexes to one item of FROM. Private to this module.
#pragma once

#include <optional>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Returns null for an index that cannot be used. The planner keeps the result.
const BoundIndex* FindBoundIndex(Planner& planner, const binder::From& from,
                                 const catalog::IndexDescriptor& index);

// Estimates know a table's columns by their positions. The higher positions stand for the columns
// of its secondary indexes, one index after the other.
struct IndexedExpression {
  const catalog::IndexDescriptor* index = nullptr;
  size_t column = 0;
};
// Returns the position of an expression that an index holds for all rows, or -1.
int PositionOfExpression(Planner& planner, const binder::From& from, const sql::Expr& expr);
// Returns none for a column of the table.
std::optional<IndexedExpression> ExpressionAt(const catalog::TableDescriptor& table, int position);

}  // namespace borealis::planner
