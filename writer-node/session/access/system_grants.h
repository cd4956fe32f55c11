// Implements GRANT and REVOKE on built-in functions, languages and system catalogs. Private to this
// folder. Each function fails with 55000 if it would change anything before level 3 is in force.
#pragma once

#include <string>

#include "writer-node/session/access/granter.h"

namespace borealis::session {

// Returns `not_found`, the error of the search among other objects, if there is no such function.
sql::SqlStatus GrantOnSystemFunction(CatalogChange& change, const parser::ObjectRef& ref,
                                     sql::SqlStatus not_found, Granter* granter);
sql::SqlStatus GrantOnLanguage(CatalogChange& change, const std::string& name, Granter* granter);
sql::SqlStatus GrantOnSystemCatalog(CatalogChange& change, const catalog::TableDescriptor& table,
                                    Granter* granter);
sql::SqlStatus GrantInSystemSchema(CatalogChange& change, parser::TargetKind kind,
                                   catalog::Oid schema, Granter* granter);
// Takes from PUBLIC the USAGE that it has on a system schema without a grant.
sql::SqlStatus CloseSystemSchema(CatalogChange& change, const catalog::SchemaDescriptor& schema);

}  // namespace borealis::session
