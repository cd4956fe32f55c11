// Gives a plan that counts on an early stop a second one, for when the rows do not come
// (docs/design/planner.md). Private to this module.
#pragma once

#include <functional>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Returns whether a part of the statement may be given up and run by another plan.
bool MayFallBack(const Planner& planner);
// Returns whether the query has a LIMIT that a Fallback may guard. `outputs` is its request.
bool MayGuardLimit(const Planner& planner, const binder::Query& query, const SortRequest& outputs);

// Returns what the plan costs if its limits are never reached; 0 if that cannot cost much more than
// is expected.
double CostAtRisk(const Planner& planner, const PlanNode& plan);

// Returns whether a second plan of that cost is worth having.
bool IsSafer(const Planner& planner, double second_cost, double cost_at_risk);

// Puts a Fallback node above the relation. `plan_second` has to yield the same columns. The result
// has the order of `sort`, which may be null, if both plans have it.
void AddFallback(Planner& planner, const std::function<Rel()>& plan_second, const SortRequest* sort,
                 double wanted_rows, Rel* first);

}  // namespace borealis::planner
