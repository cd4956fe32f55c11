// Checks the privileges that a plan needs.
#pragma once

#include "common/sql/error.h"
#include "writer-node/catalog/rights.h"
#include "writer-node/planner/plan.h"

namespace borealis::txn {
class TxnManager;
}  // namespace borealis::txn

namespace borealis::session {

// Fails with 42501 unless code with these rights may run the plan. In a catalog of the past it also
// refuses views and routines that are not today's, and waits for `txns` if a table has been
// dropped.
sql::SqlStatus CheckPlanPrivileges(const planner::Plan& plan,
                                   const catalog::CatalogSnapshot& snapshot,
                                   const catalog::Rights& rights, txn::TxnManager* txns);

}  // namespace borealis::session
