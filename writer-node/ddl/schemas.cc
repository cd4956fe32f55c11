#include "writer-node/ddl/schemas.h"

namespace borealis::ddl {
namespace {

// Returns whether an open database lets any role drop or rename the schema. That must not reach
// what only its owner may change.
bool IsShared(const Context& c, const SchemaDescriptor& schema) {
  const catalog::RoleAccess access = c.access();
  if (!access.unrestricted() || schema.temporary_of) return false;
  for (const auto& [oid, routine] : c.catalog().routines()) {
    if (routine->schema_oid == schema.oid && routine->language != catalog::kInternalLanguageOid &&
        !access.HasPrivilegesOf(routine->owner)) {
      return false;
    }
  }
  return true;
}

}  // namespace

SqlStatus CheckSchemaName(const Context& c, const std::string& name) {
  SQL_RETURN_IF_ERROR(c.access().RequireOnDatabase(catalog::kCreatePrivilege));
  if (name.starts_with("pg_")) {
    return SqlStatus("42939", "unacceptable schema name " + Quoted(name))
        .WithDetail("The prefix \"pg_\" is reserved for system schemas.");
  }
  if (c.catalog().FindSchema(name) == nullptr) return {};
  return {"42P06", "schema " + Quoted(name) + " already exists"};
}

SqlResult<SchemaDescriptor> OpenSchema(Context& c, const std::string& name) {
  const SchemaDescriptor* schema = c.catalog().FindSchema(name);
  if (schema == nullptr) return SqlStatus("3F000", "schema " + Quoted(name) + " does not exist");
  if (!IsShared(c, *schema))
    SQL_RETURN_IF_ERROR(c.access().RequireOwner(schema->owner, "schema", name));
  if (schema->oid == catalog::kPgCatalogSchemaOid ||
      schema->oid == catalog::kInformationSchemaOid) {
    return SqlStatus("2BP01", "cannot drop or rename schema " + name +
                                  " because it is required by the database system");
  }
  return *schema;
}

SqlStatus CreateSchema(Context& c, const parser::CreateSchemaStmt& statement) {
  SchemaDescriptor schema;
  schema.database = c.database();
  SQL_ASSIGN_OR_RETURN(schema.owner, c.FindOwner(statement.owner));
  SQL_RETURN_IF_ERROR(c.access().RequireMemberOf(schema.owner));
  const catalog::RolePtr owner = c.catalog().FindRoleByOid(schema.owner);
  if (owner == nullptr) return {"42704", "the current role has been dropped"};
  schema.name = statement.name.empty() ? owner->name : statement.name;
  SqlStatus usable = CheckSchemaName(c, schema.name);
  if (usable.sqlstate() == "42P06" && statement.if_not_exists) {
    c.Notice("42P06", usable.message() + ", skipping");
    return {};
  }
  if (!usable.ok()) return usable;
  schema.acl = catalog::InitialAcl(c.catalog(), catalog::AclKind::kSchema, 0, schema.owner);
  SQL_RETURN_IF_ERROR(c.Put(&schema));
  c.EnterSchema(schema);
  return c.Refresh();
}

}  // namespace borealis::ddl
