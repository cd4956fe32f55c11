#include "writer-node/session/access/system_grants.h"

#include <chrono>
#include <utility>

#include "common/sql/sqlstate.h"
#include "common/wire/level.h"
#include "writer-node/binder/routines.h"
#include "writer-node/catalog/format_level.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/catalog/virtual_tables.h"

namespace borealis::session {
namespace {

// Stores what `edit` makes of the current database's descriptor.
template <typename Edit>
sql::SqlStatus EditSystemAcls(CatalogChange& change, const Edit& edit) {
  catalog::DatabaseDescriptor database = change.snapshot()->database();
  SQL_RETURN_IF_ERROR(edit(&database));
  if (database == change.snapshot()->database()) {
    // A role that may change nothing must not make others wait.
    return change.access().superuser() ? change.Lock({std::move(database)}) : sql::SqlStatus();
  }
  storage_client::Storage& storage = *change.context().services().txns->storage();
  SQL_RETURN_IF_ERROR(catalog::RequireLevel3(storage, "change privileges on system objects"));
  return change.Stored(change.ddl().Put(&database));
}

template <typename Object>
sql::SqlStatus GrantOnOne(CatalogChange& change, const Object& object, Granter* granter) {
  return EditSystemAcls(change, [&](catalog::DatabaseDescriptor* database) {
    return granter->Apply(object, database);
  });
}

}  // namespace

sql::SqlStatus GrantOnSystemFunction(CatalogChange& change, const parser::ObjectRef& ref,
                                     sql::SqlStatus not_found, Granter* granter) {
  const bool missing = not_found.sqlstate() == "42883" || not_found.sqlstate() == "0A000" ||
                       not_found.sqlstate() == "3F000";
  if (!missing ||
      (ref.kind != parser::TargetKind::kFunction && ref.kind != parser::TargetKind::kRoutine))
    return not_found;
  SQL_ASSIGN_OR_RETURN(
      const auto function,
      binder::FindSystemFunction(ref, change.context().BindOptionsFor(change.snapshot(), "")));
  if (!function) return not_found;
  return GrantOnOne(change, *function, granter);
}

sql::SqlStatus GrantOnLanguage(CatalogChange& change, const std::string& name, Granter* granter) {
  if (name == "c" || name == "internal") {
    return sql::SqlStatus("42809", "language " + InQuotes(name) + " is not trusted")
        .WithDetail("Only superusers can use it.");
  }
  if (name != "sql" && name != "plpgsql")
    return {"42704", "language " + InQuotes(name) + " does not exist"};
  return GrantOnOne(change, catalog::SystemObject{catalog::SystemObject::Kind::kLanguage, name},
                    granter);
}

sql::SqlStatus GrantOnSystemCatalog(CatalogChange& change, const catalog::TableDescriptor& table,
                                    Granter* granter) {
  return GrantOnOne(change, table, granter);
}

sql::SqlStatus GrantInSystemSchema(CatalogChange& change, parser::TargetKind kind,
                                   catalog::Oid schema, Granter* granter) {
  return EditSystemAcls(change, [&](catalog::DatabaseDescriptor* database) -> sql::SqlStatus {
    if (kind == parser::TargetKind::kTable) {
      for (const catalog::TablePtr& table : catalog::VirtualTables()) {
        if (table->schema_oid == schema) SQL_RETURN_IF_ERROR(granter->Apply(*table, database));
      }
    } else if (kind == parser::TargetKind::kFunction || kind == parser::TargetKind::kRoutine) {
      for (const catalog::SystemObject& function : catalog::SystemFunctions()) {
        if (function.name.starts_with("_pg_") == (schema == catalog::kInformationSchemaOid))
          SQL_RETURN_IF_ERROR(granter->Apply(function, database));
      }
    }
    return {};
  });
}

sql::SqlStatus CloseSystemSchema(CatalogChange& change, const catalog::SchemaDescriptor& schema) {
  if (!change.access().HasPrivilegesOf(schema.owner)) return {};
  return EditSystemAcls(change, [&](catalog::DatabaseDescriptor* database) {
    catalog::SetSystemAcl(catalog::SystemSchema(schema), {}, database);
    return sql::SqlStatus();
  });
}

}  // namespace borealis::session
