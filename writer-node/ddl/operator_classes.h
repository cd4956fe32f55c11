// Knows which operator classes PostgreSQL has for which types.
//
// Every class of a type orders it the same way here: text is compared by bytes unless it has an ICU
// collation, which is what the pattern classes ask for. So a class is checked and recorded only.
#pragma once

#include <string>

#include "common/sql/error.h"
#include "common/sql/types.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::ddl {

// Checks that the class in *name, or the default one if it is empty, exists for the method and
// accepts the type. Clears *name if it is the default.
sql::SqlStatus ResolveOperatorClass(const catalog::CatalogSnapshot& catalog,
                                    const std::string& method, const sql::Type& type,
                                    std::string* name);

}  // namespace borealis::ddl
