// Estimates how many rows of a table pass conditions, from its statistics if it has any. Private to
// this module.
#pragma once

#include <span>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Returns the share, from 0 to 1, of the rows of the table `from` for which the conditions are
// true. Columns of other tables count as unknown values.
double Selectivity(Planner& planner, const binder::From& from,
                   std::span<const sql::Expr* const> conditions);
double Selectivity(Planner& planner, const binder::From& from, const sql::Expr& condition);

// Returns the expected number of distinct values in a column of the table; at least 1.
double DistinctValues(Planner& planner, const binder::From& from, int position);

// Returns the expected number of groups that an aggregated query makes of so many rows; at least 1.
double GroupCount(Planner& planner, const binder::Query& query, double rows);

}  // namespace borealis::planner
