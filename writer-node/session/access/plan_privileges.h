// Checks the privileges that a plan needs. Pure.
#pragma once

#include "common/sql/error.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/planner/plan.h"

namespace borealis::session {

// Fails with 42501 unless `role` may run the plan. Plans are shared by all roles, so this runs at
// each execution.
sql::SqlStatus CheckPlanPrivileges(const planner::Plan& plan,
                                   const catalog::CatalogSnapshot& snapshot, catalog::Oid role);

}  // namespace borealis::session
