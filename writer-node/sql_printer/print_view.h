// Prints the query of a view as pg_get_viewdef does.
#pragma once

#include <string>

#include "common/sql/error.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/catalog/view_definition.h"

namespace borealis::sql {
class SessionContext;
}  // namespace borealis::sql

namespace borealis::binder {

// Returns the query with the present names of its objects, qualified where the session's search
// path requires it. Requires a view or materialized view, and session->Catalog().
sql::SqlResult<std::string> PrintView(sql::SessionContext* session,
                                      const catalog::SnapshotPtr& catalog,
                                      const catalog::TableDescriptor& view, bool pretty);

// Returns the part of PostgreSQL's query tree from which tools learn where each column of the view
// comes from: its target list, without the expressions.
sql::SqlResult<std::string> PrintViewTree(const catalog::SnapshotPtr& catalog,
                                          const catalog::TableDescriptor& view);

// Returns the condition of a policy, which is stored as a query over its table.
sql::SqlResult<std::string> PrintPolicyCondition(sql::SessionContext* session,
                                                 const catalog::SnapshotPtr& catalog,
                                                 const catalog::ViewDefinition& condition,
                                                 bool pretty);

}  // namespace borealis::binder
