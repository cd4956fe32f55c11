// Estimates how many rows of a table pass conditions, from its statistics if it has any. Private to
// this module.
#pragma once

#include <map>
#include <optional>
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
// Does the same for an expression, if it has statistics.
std::optional<double> DistinctValues(Planner& planner, const binder::From& from,
                                     const sql::Expr& expr);
double NullShare(Planner& planner, const binder::From& from, int position);
// Returns the frequent values of a column, as statistics hold them, with their shares of the rows.
std::map<Bytes, double> CommonValues(Planner& planner, const binder::From& from, int position);

// Returns the share of a column's values that lie within the range of another's; 1 if unknown.
double ShareWithinRange(Planner& planner, const binder::From& from, int position,
                        const binder::From& other, int other_position);

// Returns whether the table's number of rows is known.
bool IsAnalyzed(Planner& planner, const catalog::TableDescriptor& table);
// Returns the number of elements of an array, if the expression shows it.
std::optional<double> ArrayLength(const sql::Expr& array);

}  // namespace borealis::planner
