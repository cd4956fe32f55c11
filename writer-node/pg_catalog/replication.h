// The rows that publications add to tables of pg_catalog that list other objects too, and the rows
// of pg_get_publication_tables().
#pragma once

#include <vector>

#include "writer-node/pg_catalog/code.h"

namespace borealis::catalog {

void ListPublicationDependencies(const CatalogSnapshot& catalog, const DependencySink& depend);

// Returns (relid, attrs, qual) for each relation that the publication sends changes of.
std::vector<sql::Row> PublicationTableRows(const CatalogSnapshot& catalog,
                                           const PublicationDescriptor& publication);

}  // namespace borealis::catalog
