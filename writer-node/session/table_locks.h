// The table locks that queries and DML take by themselves.
#pragma once

#include "writer-node/session/statement_context.h"

namespace borealis::session {

// Takes the weak locks that the plan needs. Returns true if the catalog may have changed meanwhile:
// the statement must then be planned again, for ExactCatalog().
sql::SqlResult<bool> LockPlanTables(txn::Txn* txn, const planner::Plan& plan,
                                    const catalog::CatalogSnapshot& catalog);

// Waits until the releases of this turn of the loop are on their way to the leader. A client that
// hears of a transaction's end first could find its rows still locked on another writer.
void SendLockReleases(const Services& services);

// Gives the transaction the session's lock_timeout and deadlock_timeout.
void SetLockTimeouts(const Settings& settings, txn::Txn* txn);

}  // namespace borealis::session
