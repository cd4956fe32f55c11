// Reads and prints the names of catalog objects as the system information functions do.
#pragma once

#include <string>
#include <string_view>

#include "common/sql/catalog_lookup.h"
#include "common/sql/types.h"

namespace borealis::sql {

// Resolves the text of a relation's name for a role. Fails with 42602, 3F000, 42501 or 42P01.
SqlResult<uint32_t> RequireRelation(CatalogLookup& catalog, uint32_t role, std::string_view text);

// Returns the quoted name, with its schema unless the search path finds it.
std::string DisplayName(const ObjectName& name);

// Returns format_type(), with the schema of a type that the search path does not find.
std::string DisplayType(CatalogLookup* catalog, TypeOid type, int32_t typmod = -1);

}  // namespace borealis::sql
