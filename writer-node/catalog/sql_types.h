// Builds the run-time form of types and collations from a snapshot's descriptors. Each call builds
// anew, and the result does not refer to the snapshot.
#pragma once

#include <optional>
#include <string_view>

#include "common/sql/types.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// Finds a built-in type, an enum, a domain, a row type, or an array of one of them ("_name").
std::optional<sql::Type> FindSqlType(const CatalogSnapshot& catalog, Oid type);
std::optional<sql::Type> FindSqlType(const CatalogSnapshot& catalog, std::string_view schema,
                                     std::string_view name);

// Returns the type of a relation's rows. That of a virtual table is an anonymous record.
sql::Type RowTypeOf(const CatalogSnapshot& catalog, const TableDescriptor& table);

// Finds a built-in or user-defined collation; null if there is none. By OID, the default collation
// is null too, as sql::Type has it.
sql::CollationPtr FindSqlCollation(const CatalogSnapshot& catalog, Oid collation);
sql::CollationPtr FindSqlCollation(const CatalogSnapshot& catalog, std::string_view schema,
                                   std::string_view name);

}  // namespace borealis::catalog
