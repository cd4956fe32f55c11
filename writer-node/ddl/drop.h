// Drops objects, with RESTRICT or CASCADE.
#pragma once

#include <vector>

#include "writer-node/ddl/dependencies.h"

namespace borealis::ddl {

SqlStatus Drop(Context& c, const parser::DropStmt& statement);

// Drops the objects and all that depends on them. Without `cascade`, fails with 2BP01 if that is
// more than their automatic dependents; with it, lists those in a notice unless `quiet`.
SqlStatus DropObjects(Context& c, const std::vector<Object>& objects, bool cascade,
                      bool quiet = false);

}  // namespace borealis::ddl
