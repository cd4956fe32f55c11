// Names the built-in functions, languages and system catalogs, and finds their privileges. Those
// belong to each database, and the bootstrap superuser is their owner.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "writer-node/catalog/privileges.h"

namespace borealis::catalog {

SystemObject SystemFunction(std::string_view name, const std::vector<Oid>& args);
// Returns none unless the OID is that of a built-in function or aggregate.
std::optional<SystemObject> SystemFunction(Oid oid);
// Returns all of them, except the code of extensions, whose own functions have privileges.
std::vector<SystemObject> SystemFunctions();
SystemObject SystemLanguage(Oid oid);
// Requires a virtual table.
SystemObject SystemRelation(const TableDescriptor& table, std::string_view column = {});
// The privileges on a system schema are in its descriptor. An entry for this object means that
// PUBLIC has lost the USAGE which it otherwise has, whatever the descriptor says.
SystemObject SystemSchema(const SchemaDescriptor& schema);

inline bool IsSystemSchema(Oid oid) {
  return oid == kPgCatalogSchemaOid || oid == kInformationSchemaOid;
}
AclKind AclKindOf(const SystemObject& object);

// Returns the privileges that PostgreSQL starts with.
std::vector<AclItem> InitialSystemAcl(const SystemObject& object);
// Returns none unless GRANT or REVOKE has changed them.
Acl ChangedSystemAcl(const DatabaseDescriptor& database, const SystemObject& object);
std::vector<AclItem> SystemAclOf(const DatabaseDescriptor& database, const SystemObject& object);
void SetSystemAcl(const SystemObject& object, std::vector<AclItem> acl,
                  DatabaseDescriptor* database);
// Returns a virtual table with its privileges and those of its columns.
TableDescriptor WithSystemAcls(const DatabaseDescriptor& database, TableDescriptor table);

}  // namespace borealis::catalog
