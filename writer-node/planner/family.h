// Plans the scan of a table together with the tables below it. Private to this module.
#pragma once

#include <vector>

#include "writer-node/planner/costs.h"

namespace borealis::planner {

// Does what Planner::PlanTable() does, for an item that has a family.
Rel PlanFamily(Planner& planner, const binder::From& from, const std::vector<Conjunct*>& conjuncts,
               const SortRequest* sort);
// Estimates that plan without building it.
Estimate EstimateFamily(Planner& planner, const binder::From& from,
                        const std::vector<Conjunct*>& conjuncts, const SortRequest* sort);

}  // namespace borealis::planner
