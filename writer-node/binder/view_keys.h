// Finds the primary keys that a view depends on.
#pragma once

#include <vector>

#include "common/sql/catalog_lookup.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::binder {

// Returns the constraints that let the view's query read columns that it does not group by. A dump
// must create them before the view.
sql::SqlResult<std::vector<sql::ObjectAddress>> GroupingConstraints(
    const catalog::SnapshotPtr& catalog, const catalog::TableDescriptor& view);

}  // namespace borealis::binder
