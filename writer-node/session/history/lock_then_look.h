// Locks the tables that a function was given by OID, before it uses their definitions.
#pragma once

#include <functional>
#include <vector>

#include "writer-node/session/statement_context.h"

namespace borealis::session {

// Returns the tables to lock, after checking that the current role may.
using TablesToLock =
    std::function<sql::SqlResult<std::vector<catalog::TablePtr>>(const catalog::CatalogSnapshot&)>;

// Begins a statement, and returns a catalog for which `choose` returned only tables that were
// locked already. In read committed the statement's snapshot is taken after the last lock.
// Requires a txn::NestedStatement.
sql::SqlResult<catalog::SnapshotPtr> LockThenLook(StatementContext& context, wire::LockKind mode,
                                                  const TablesToLock& choose);

}  // namespace borealis::session
