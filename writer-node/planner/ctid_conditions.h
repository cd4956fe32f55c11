// Turns conditions on ctid into conditions on the primary key, which an index can serve.
#pragma once

#include <vector>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// The conjunction stays true for the same rows. The planner owns the new conditions.
void RewriteCtidConditions(Planner& planner, std::vector<const sql::Expr*>* conditions);

}  // namespace borealis::planner
