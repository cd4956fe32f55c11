// Plans the statements that change rows. Private to this module.
#pragma once

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Returns a DmlNode whose columns are those of RETURNING, and marks the plan as one that writes.
// Requires that Planner::used_ has the columns that the statement reads.
PlanPtr PlanModify(Planner& planner, const binder::BoundModify& modify);

CommandKind CommandOf(const binder::BoundModify& modify);

}  // namespace borealis::planner
