// The rows that user-defined code adds to tables of pg_catalog that list other objects too.
// Internal to this module.
#pragma once

#include <functional>
#include <string>

#include "common/sql/catalog_lookup.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {

void AddUserProcedures(RowMaker& rows);
void AddUserAggregates(RowMaker& rows);
// Adds the rows of pg_trigger that stand for the table's constraints.
void AddInternalTriggers(RowMaker& rows, const TableDescriptor& table);

// Calls `depend(object, on, deptype)` for each row of pg_depend.
using DependencySink =
    std::function<void(const sql::ObjectAddress&, const sql::ObjectAddress&, char)>;
void ListCodeDependencies(RowMaker& rows, const DependencySink& depend);
void ListCodeComments(
    const CatalogSnapshot& catalog,
    const std::function<void(const sql::ObjectAddress&, const std::string&)>& comment);

// Returns the address of the relation, type, routine, collation or schema with that OID.
sql::ObjectAddress AddressOf(const CatalogSnapshot& catalog, Oid oid);

}  // namespace borealis::catalog
