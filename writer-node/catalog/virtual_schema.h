// The columns of virtual tables. Their rows are made by writer-node/pg_catalog.
#pragma once

#include <map>
#include <span>
#include <string>

#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/catalog/virtual_tables.h"

namespace borealis::catalog {

struct VirtualShape {
  Oid oid;
  const char* name;
  // "name:type name:type ...", with pg_type's names. In a system table, a column that a row does
  // not set is its type's zero, unless "?" follows the type. In a view it is NULL.
  const char* columns;
};

std::span<const VirtualShape> SystemTableShapes();
std::span<const VirtualShape> SystemViewShapes();
std::span<const VirtualShape> InformationSchemaShapes();

// A virtual table as the registry keeps it.
struct VirtualEntry {
  TablePtr table;
  sql::Row blank;
  std::map<std::string, size_t, std::less<>> positions;
  bool view = false;
};

// Returns the entries of all virtual tables.
const std::map<Oid, const VirtualEntry*>& VirtualEntries();

}  // namespace borealis::catalog
