// Implements CREATE, ALTER and DROP DATABASE.
#include <algorithm>
#include <charconv>

#include "common/sql/text/encoding.h"
#include "writer-node/session/access/builtin_objects.h"
#include "writer-node/session/access/catalog_change.h"

namespace borealis::session {
namespace {

using catalog::DatabaseDescriptor;
using sql::SqlResult;
using sql::SqlStatus;

std::optional<std::string> DatabaseOption(const parser::DatabaseStmt& stmt, std::string_view name) {
  const auto found = std::ranges::find(stmt.options, name, &parser::Option::name);
  return found == stmt.options.end() ? std::nullopt : found->value;
}

std::optional<int32_t> ReadInt32(const std::string& text) {
  int32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// Applies an option that CREATE and ALTER share. Returns false for any other.
SqlResult<bool> ApplyCommonOption(const parser::Option& option, DatabaseDescriptor* database) {
  const std::pair<std::string_view, bool*> flags[] = {
      {"is_template", &database->is_template},
      {"allow_connections", &database->allow_connections},
      {"enforce_privileges", &database->enforce_privileges}};
  for (const auto& [name, field] : flags) {
    if (name != option.name) continue;
    const std::optional<bool> value = option.value ? ParseSettingBool(*option.value) : *field;
    if (!value) return SqlStatus("42601", option.name + " requires a Boolean value");
    *field = *value;
    return true;
  }
  if (option.name == "connection_limit") {
    const std::optional<int32_t> limit = ReadInt32(option.value.value_or("-1"));
    if (!limit) return SqlStatus("42601", "connection_limit requires an integer value");
    if (*limit < -1) return SqlStatus("22023", "invalid connection limit: " + *option.value);
    database->connection_limit = *limit;
    return true;
  }
  if (option.name != "tablespace") return false;
  if (option.value.value_or("pg_default") == "pg_default") return true;
  return SqlStatus("42704", "tablespace " + InQuotes(*option.value) + " does not exist");
}

SqlStatus UnknownDatabaseOption(const parser::Option& option) {
  return {"42601", "option " + InQuotes(option.name) + " not recognized"};
}

SqlStatus CheckCreationOption(const parser::Option& option) {
  for (const std::string_view known : {"owner", "template", "locale", "lc_collate", "lc_ctype"}) {
    if (option.name == known) return {};
  }
  const std::string value = FoldSettingText(option.value.value_or(""));
  if (option.name == "encoding") {
    if (!option.value) return {};
    const std::optional<int32_t> id = ReadInt32(value);
    const sql::Encoding* encoding = id ? sql::FindEncodingById(*id) : sql::FindEncoding(value);
    if (encoding == nullptr) return {"42704", *option.value + " is not a valid encoding name"};
    if (encoding->id == sql::kUtf8EncodingId) return {};
    return sql::FeatureNotSupported("a database with encoding " + std::string(encoding->name))
        .WithHint("Databases are UTF8. Clients choose their own with client_encoding.");
  }
  if (option.name == "strategy") {  // how PostgreSQL copies files; the result is the same
    if (!option.value || value == "wal_log" || value == "file_copy") return {};
    return {"22023", "invalid create database strategy " + InQuotes(*option.value)};
  }
  if (option.name == "locale_provider" && (!option.value || value == "libc")) return {};
  if (option.name == "locale_provider" && value != "icu") {
    return {"42P17", "unrecognized locale provider: " + *option.value};
  }
  for (const std::string_view known :
       {"locale_provider", "icu_locale", "collation_version", "oid", "location"}) {
    if (option.name != known) continue;
    return sql::FeatureNotSupported("CREATE DATABASE with " + option.name + " " + value);
  }
  return UnknownDatabaseOption(option);
}

// Index keys hold text as bytes, so a database's default order is always that of the code points.
SqlStatus ApplyLocale(const parser::DatabaseStmt& stmt, DatabaseDescriptor* database) {
  const std::optional<std::string> locale = DatabaseOption(stmt, "locale");
  database->collate =
      DatabaseOption(stmt, "lc_collate").value_or(locale.value_or(database->collate));
  database->ctype = DatabaseOption(stmt, "lc_ctype").value_or(locale.value_or(database->ctype));
  const auto is_c = [](const std::string& name) { return name == "C" || name == "POSIX"; };
  const auto is_utf8 = [](const std::string& name) {
    const std::string lower = FoldSettingText(name);
    return lower.ends_with(".utf8") || lower.ends_with(".utf-8");
  };
  for (const std::string& name : {database->collate, database->ctype}) {
    if (!is_c(name) && !is_utf8(name)) return {"42809", "invalid locale name: " + InQuotes(name)};
  }
  if (!is_c(database->collate) && !database->collate.starts_with("C.")) {
    return sql::FeatureNotSupported("a database with LC_COLLATE " + InQuotes(database->collate))
        .WithHint("Use C.UTF-8, and COLLATE with an ICU collation where the order matters.");
  }
  database->unicode = !is_c(database->ctype);
  return {};
}

SqlResult<catalog::DatabasePtr> FindTemplate(CatalogChange& change, const std::string& name) {
  catalog::DatabasePtr source = change.snapshot()->FindDatabase(name);
  if (source == nullptr) {
    return SqlStatus("3D000", "template database " + InQuotes(name) + " does not exist");
  }
  if (!source->is_template && !change.access().HasPrivilegesOf(source->owner)) {
    return SqlStatus("42501", "permission denied to copy database " + InQuotes(name));
  }
  const auto refuse = [&name](CatalogObject& object) -> SqlStatus {
    if (object.oid() < catalog::kFirstUserOid) return {};
    return sql::FeatureNotSupported("copying a database that is not empty")
        .WithDetail("Database " + InQuotes(name) + " has " + std::string(object.kind_name()) + " " +
                    object.name() + ".")
        .WithHint("Use TEMPLATE template0, and pg_dump to copy the contents.");
  };
  SQL_RETURN_IF_ERROR(ForEachCatalogObject(*change.snapshot()->ForDatabase(source->oid), refuse));
  return source;
}

SqlStatus RequireFreeDatabaseName(CatalogChange& change, const std::string& name) {
  if (change.snapshot()->FindDatabase(name) == nullptr) return {};
  return {"42P04", "database " + InQuotes(name) + " already exists"};
}

SqlResult<DatabaseDescriptor> FindOwnedDatabase(CatalogChange& change, const std::string& name) {
  SQL_ASSIGN_OR_RETURN(const catalog::DatabasePtr database, change.FindDatabase(name));
  CatalogObject object{*database};
  SQL_RETURN_IF_ERROR(change.RequireOwner(object));
  return *database;
}

}  // namespace

SqlStatus CreateDatabase(CatalogChange& change, const parser::DatabaseStmt& stmt) {
  SQL_RETURN_IF_ERROR(change.context().RequireOwnTransaction("CREATE DATABASE"));
  DatabaseDescriptor database = NewDatabase(stmt.name, change.access().role());
  for (const parser::Option& option : stmt.options) {
    SQL_ASSIGN_OR_RETURN(const bool applied, ApplyCommonOption(option, &database));
    if (!applied) SQL_RETURN_IF_ERROR(CheckCreationOption(option));
  }
  if (const std::optional<std::string> name = DatabaseOption(stmt, "owner")) {
    SQL_ASSIGN_OR_RETURN(const catalog::RolePtr owner,
                         change.FindRole({parser::RoleRef::Kind::kName, *name}));
    database.owner = owner->oid;
  }
  if (!change.HasAttribute(&catalog::RoleDescriptor::create_db)) {
    return {"42501", "permission denied to create database"};
  }
  if (!database.enforce_privileges && !change.access().superuser()) {
    return {"42501", "must be superuser to create a database that does not enforce privileges"};
  }
  SQL_RETURN_IF_ERROR(change.access().RequireMemberOf(database.owner));
  SQL_ASSIGN_OR_RETURN(
      const catalog::DatabasePtr source,
      FindTemplate(change, DatabaseOption(stmt, "template").value_or("template1")));
  database.collate = source->collate;
  database.ctype = source->ctype;
  database.default_acls = source->default_acls;
  database.system_acls = source->system_acls;
  SQL_RETURN_IF_ERROR(ApplyLocale(stmt, &database));
  SQL_RETURN_IF_ERROR(RequireFreeDatabaseName(change, stmt.name));
  // What was granted on the template's schema public is copied with it.
  const catalog::SnapshotPtr contents = change.snapshot()->ForDatabase(source->oid);
  const catalog::SchemaDescriptor* found = contents->FindSchemaByOid(catalog::kPublicSchemaOid);
  const catalog::SchemaDescriptor schema = found != nullptr ? *found : NewPublicSchema(0);
  return change.Stored(change.ddl().CreateDatabase(&database, schema.owner, schema.acl));
}

SqlStatus AlterDatabase(CatalogChange& change, const parser::DatabaseStmt& stmt) {
  SQL_ASSIGN_OR_RETURN(DatabaseDescriptor database, FindOwnedDatabase(change, stmt.name));
  const bool current = database.oid == change.snapshot()->database().oid;
  for (const parser::Option& option : stmt.options) {
    SQL_ASSIGN_OR_RETURN(const bool applied, ApplyCommonOption(option, &database));
    if (!applied) return UnknownDatabaseOption(option);
    // Turning it off would hand the database's owner the objects of other roles.
    if (option.name == "enforce_privileges" && !change.access().superuser()) {
      return {"42501", "must be superuser to change enforce_privileges"};
    }
  }
  if (current && !database.allow_connections) {
    return {"22023", "cannot disallow connections for current database"};
  }
  if (!stmt.new_name.empty()) {
    if (!change.HasAttribute(&catalog::RoleDescriptor::create_db)) {
      return {"42501", "permission denied to rename database"};
    }
    SQL_RETURN_IF_ERROR(RequireFreeDatabaseName(change, stmt.new_name));
    if (current) return {"0A000", "current database cannot be renamed"};
    SQL_RETURN_IF_ERROR(change.context().RequireNoSessionsIn(database, /*terminate=*/false));
    database.name = stmt.new_name;
  }
  return change.Stored(change.ddl().Put(&database));
}

SqlStatus DropDatabase(CatalogChange& change, const parser::DatabaseStmt& stmt) {
  SQL_RETURN_IF_ERROR(change.context().RequireOwnTransaction("DROP DATABASE"));
  if (stmt.if_exists && change.snapshot()->FindDatabase(stmt.name) == nullptr) {
    change.context().Notice("00000",
                            "database " + InQuotes(stmt.name) + " does not exist, skipping");
    return {};
  }
  SQL_ASSIGN_OR_RETURN(const DatabaseDescriptor database, FindOwnedDatabase(change, stmt.name));
  if (database.is_template) return {"42809", "cannot drop a template database"};
  if (database.oid == change.snapshot()->database().oid) {
    return {"55006", "cannot drop the currently open database"};
  }
  const bool force = !stmt.options.empty();  // the grammar knows no other option
  SQL_RETURN_IF_ERROR(change.context().RequireNoSessionsIn(database, force));
  const catalog::SnapshotPtr before = change.snapshot();
  for (const auto& [oid, stored] : before->roles()) {
    catalog::RoleDescriptor role = *stored;
    if (std::erase_if(role.settings, [&](const auto& s) { return s.database == database.oid; }) >
        0) {
      SQL_RETURN_IF_ERROR(change.Stored(change.ddl().Put(&role)));
    }
  }
  return change.Stored(change.ddl().Remove(&database));
}

}  // namespace borealis::session
