// Builds the catalog with which a transaction reads the past.
#pragma once

#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// Returns `past` with the roles and databases of `today`, and with today's owners, privileges and
// policies on the objects that still exist. A dropped object keeps those that it had in `past`.
Result<SnapshotPtr> WithRulesOfToday(const SnapshotPtr& past, const SnapshotPtr& today);

}  // namespace borealis::catalog
