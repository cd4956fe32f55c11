// Estimates from the statistics of columns, which it follows through joins, sub-selects and groups
// to their tables. Private to this module.
#pragma once

#include <span>
#include <utility>
#include <vector>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

using Items = std::span<const binder::From* const>;

// What is known about the values of an expression before any condition is applied.
struct ValueEstimate {
  double distinct = 0;  // 0: unknown
  double null_share = 0;
  const binder::From* table = nullptr;  // where they come from, if that is one table
  int position = -1;                    // of the column there; -1 for an expression
};
// `expr` reads columns of the items.
ValueEstimate EstimateValues(Planner& planner, Items items, const sql::Expr& expr);

// Returns how many of `distinct` values remain in `kept` of `rows` rows.
double DistinctAfterFilter(double distinct, double rows, double kept);

// Returns among how many values those of an equality's sides are expected to lie.
double SharedDomain(Planner& planner, const ValueEstimate& a, const ValueEstimate& b);
// Returns the share of all pairs of rows in which two columns have the same common value.
double CommonValueShare(Planner& planner, const ValueEstimate& a, const ValueEstimate& b);

// Returns the share of the items' joined rows for which the condition is true.
double ConditionShare(Planner& planner, Items items, const sql::Expr& condition);

// Returns into how many groups these keys divide so many rows of the items; at least 1.
double GroupCount(Planner& planner, Items items, std::span<const sql::Expr* const> keys,
                  double rows);
// Does the same for the GROUP BY of an aggregated query, with all of its grouping sets.
double GroupCount(Planner& planner, const binder::Query& query, double rows);

std::vector<const binder::From*> ItemsOf(const binder::Query& query);

}  // namespace borealis::planner
