// Prints routines and triggers, as pg_get_functiondef, pg_get_triggerdef and their relatives do.
#pragma once

#include <optional>
#include <string>

#include "common/sql/catalog_lookup.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::binder {

// `kind` is DefinitionKind::kTrigger or one after it. The result is empty if there is no such
// user-defined object. Requires session->Catalog().
sql::SqlResult<std::optional<std::string>> CodeDefinition(sql::SessionContext* session,
                                                          const catalog::SnapshotPtr& catalog,
                                                          sql::DefinitionKind kind, uint32_t oid,
                                                          int column, bool pretty);

}  // namespace borealis::binder
