// Rewrites conditions with OR so that joins and scans can use their parts. Private to this module.
#pragma once

#include <set>
#include <vector>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Replaces each (a AND b) OR (a AND c) among the conditions by a, and b OR c.
void FactorOrs(Planner& planner, std::vector<const sql::Expr*>* conditions);

// Returns a condition that follows from the OR and that reads, of the columns `all`, only those in
// `ids`. Returns null unless each alternative restricts those.
ExprPtr RestrictionByOr(const Planner& planner, const sql::Expr& any_of, const std::set<int>& ids,
                        const std::set<int>& all);

}  // namespace borealis::planner
