// Makes the extensions of common/sql/extensions visible in a database that has created them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// Returns the script that names the extension's functions. It lives as long as the process.
std::string_view NativeExtensionScript(std::string_view extension);

// Returns the schema of a built-in type: pg_catalog, or that of its extension. None if that
// extension is not installed.
std::optional<std::string> SchemaOfBuiltinType(const CatalogSnapshot& catalog, Oid type);
// Returns the built-in type of that schema and name; null if there is none.
const sql::TypeInfo* FindBuiltinType(const CatalogSnapshot& catalog, std::string_view schema,
                                     std::string_view name);

}  // namespace borealis::catalog
