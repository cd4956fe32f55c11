// Runs CREATE, ALTER and DROP EXTENSION. A script runs in the statement's transaction, so all of an
// extension appears on all writers at one version.
#include <algorithm>
#include <set>
#include <utility>

#include "common/sql/io.h"
#include "common/wire/keys.h"
#include "writer-node/binder/routines.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/format_level.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/drop.h"
#include "writer-node/ddl/extension_source.h"
#include "writer-node/ddl/names.h"
#include "writer-node/ddl/schemas.h"
#include "writer-node/ddl/types.h"

namespace borealis::ddl {
namespace {

using catalog::ExtensionDescriptor;
using Action = parser::ExtensionStmt::Action;

constexpr size_t kRequiredDepthMax = 32;

// Returns the objects that this transaction has created or changed. In read committed, the catalog
// also gains those of other transactions while a script runs.
SqlResult<std::set<Oid>> ObjectsWritten(Context& c) {
  std::set<Oid> written;
  const auto note = [&](const Bytes& key, Oid oid) {
    c.txn()->VisitWrites(key, wire::KeyAfter(key),
                         [&](ByteView, std::optional<ByteView>) { written.insert(oid); });
  };
  const catalog::CatalogSnapshot& catalog = c.catalog();
  for (const auto& [id, table] : catalog.tables()) {
    if (table->persistence != Persistence::kTemporary) note(catalog::TableKey(id), table->oid);
  }
  for (const auto& [id, sequence] : catalog.sequences()) {
    if (!sequence->owned_by_table) note(catalog::SequenceKey(id), sequence->oid);
  }
  for (const auto& [oid, type] : catalog.types()) note(catalog::TypeKey(oid), oid);
  for (const auto& [oid, collation] : catalog.collations()) note(catalog::CollationKey(oid), oid);
  for (const auto& [oid, routine] : catalog.routines()) note(catalog::RoutineKey(oid), oid);
  for (const auto& [oid, schema] : catalog.schemas()) {
    if (!schema.temporary_of) note(catalog::SchemaKey(oid, c.database()), oid);
  }
  return written;
}

std::string WithoutPlaceholders(std::string script, const std::string& schema) {
  constexpr std::string_view kPlaceholder = "@extschema@";
  const std::string name = sql::QuoteIdentifier(schema);
  for (size_t at = script.find(kPlaceholder); at != std::string::npos;
       at = script.find(kPlaceholder, at + name.size()))
    script.replace(at, kPlaceholder.size(), name);
  // The usual guard against running a script in psql.
  for (size_t at = script.find("\\echo"); at != std::string::npos;
       at = script.find("\\echo", at + 1)) {
    if (at == 0 || script[at - 1] == '\n') script.erase(at, script.find('\n', at) - at);
  }
  return script;
}

// Runs the script, and makes what it creates members of the extension.
SqlStatus RunExtensionScript(Context& c, const ExtensionSource& source, const std::string& to,
                             ExtensionDescriptor extension) {
  const std::string& script = source.scripts.at({extension.version, to});
  const std::string schema = c.catalog().FindSchemaByOid(extension.schema_oid)->name;
  std::string path = sql::QuoteIdentifier(schema);
  for (const Oid other : extension.required) {
    path +=
        ", " +
        sql::QuoteIdentifier(
            c.catalog().FindSchemaByOid(c.catalog().FindExtensionByOid(other)->schema_oid)->name);
  }
  RoutineDescriptor environment;
  environment.security_definer = source.builtin != nullptr;  // as the bootstrap superuser
  environment.settings = {{"search_path", path + ", pg_temp"},
                          {"check_function_bodies", "off"},
                          {"client_min_messages", "warning"}};
  // While it has no members, the script can drop those that it had.
  std::vector<Oid> members = std::exchange(extension.members, {});
  extension.version = to;
  SQL_RETURN_IF_ERROR(c.Put(&extension));
  const catalog::SnapshotPtr before = c.options().catalog;
  SQL_ASSIGN_OR_RETURN(CodeServices* const services, ServicesOf(c));
  SQL_ASSIGN_OR_RETURN(const auto dumped, services->RunExtensionScript(
                                              WithoutPlaceholders(script, schema), environment));
  SQL_RETURN_IF_ERROR(c.Refresh());

  const catalog::ExtensionPtr after = c.catalog().FindExtensionByOid(extension.oid);
  if (after == nullptr)
    return {"55000", "extension " + Quoted(extension.name) + " was dropped by its own script"};
  extension = *after;
  for (const auto& [table, condition] : dumped) {
    const auto at = static_cast<size_t>(std::ranges::find(extension.config_tables, table) -
                                        extension.config_tables.begin());
    if (at == extension.config_tables.size()) extension.config_tables.push_back(table);
    extension.config_conditions.resize(extension.config_tables.size());
    extension.config_conditions[at] = condition;
  }
  std::erase_if(members, [&](Oid oid) { return !ObjectByOid(c.catalog(), oid); });
  SQL_ASSIGN_OR_RETURN(const std::set<Oid> written, ObjectsWritten(c));
  for (const Oid oid : written) {
    if (!ObjectByOid(*before, oid) && c.catalog().ExtensionOf(oid) == nullptr)
      members.push_back(oid);
  }
  extension.members.insert(extension.members.end(), members.begin(), members.end());
  return c.Put(&extension);
}

SqlStatus RunScriptsTo(Context& c, const ExtensionSource& source, ExtensionDescriptor extension,
                       std::string version) {
  if (version.empty()) version = source.default_version;
  if (version == extension.version) {
    c.Notice("00000", "version " + Quoted(version) + " of extension " + Quoted(extension.name) +
                          " is already installed");
    return {};
  }
  const std::vector<std::string> path = source.Path(extension.version, version);
  if (path.empty()) {
    return {"22023", "extension " + Quoted(extension.name) +
                         (extension.version.empty()
                              ? " has no installation script nor update path for version "
                              : " has no update path from version " + Quoted(extension.version) +
                                    " to version ") +
                         Quoted(version)};
  }
  for (const std::string& step : path) {
    SQL_RETURN_IF_ERROR(RunExtensionScript(c, source, step, extension));
    extension = *c.catalog().FindExtension(extension.name);
  }
  return {};
}

SqlResult<Oid> SchemaForExtension(Context& c, const ExtensionSource& source,
                                  const std::string& name, const parser::ExtensionStmt& statement) {
  parser::RelationName place;
  place.schema = source.schema.empty() ? statement.schema : source.schema;
  if (!statement.schema.empty() && place.schema != statement.schema && !statement.cascade) {
    return SqlStatus("0A000", "extension " + Quoted(name) + " must be installed in schema " +
                                  Quoted(source.schema));
  }
  if (!source.schema.empty() && c.catalog().FindSchema(source.schema) == nullptr) {
    SQL_RETURN_IF_ERROR(CheckSchemaName(c, source.schema));
    SchemaDescriptor schema{0, source.schema, c.role(), c.database()};
    SQL_RETURN_IF_ERROR(c.Put(&schema));
  }
  // A built-in extension's script has its own rights, and one without a script creates nothing.
  if (const SchemaDescriptor* named = c.catalog().FindSchema(place.schema);
      named != nullptr && source.builtin != nullptr && !named->temporary_of)
    return named->oid;
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(place));
  if (placement.persistence == Persistence::kTemporary)
    return sql::FeatureNotSupported("an extension in a temporary schema");
  return placement.schema_oid;
}

// `dependents` are the extensions that are waiting for this one.
SqlStatus InstallExtension(Context& c, const std::string& name,
                           const parser::ExtensionStmt& statement,
                           std::vector<std::string> dependents) {
  SQL_ASSIGN_OR_RETURN(const ExtensionSource source, FindExtensionSource(c.catalog(), name));
  const catalog::RoleAccess access = c.access();
  const std::string_view role_name = source.builtin != nullptr ? source.builtin->role : "";
  const catalog::RolePtr role = c.catalog().FindRole(role_name);
  const bool has_role = role_name.empty() || access.superuser() ||
                        (role != nullptr && access.HasPrivilegesOf(role->oid));
  if (!has_role || !access.RequireOnDatabase(catalog::kCreatePrivilege).ok()) {
    return SqlStatus("42501", "permission denied to create extension " + Quoted(name))
        .WithHint(has_role
                      ? "Must have CREATE privilege on current database to create this extension."
                      : "Must be superuser or a member of " + std::string(role_name) +
                            " to create this extension.");
  }
  if (source.builtin != nullptr && source.builtin->needs_level3)
    SQL_RETURN_IF_ERROR(
        catalog::RequireLevel3(*c.txn()->storage(), "create extension " + Quoted(name)));
  ExtensionDescriptor extension{.database = c.database(),
                                .name = name,
                                .owner = c.role(),
                                .relocatable = source.builtin != nullptr && source.schema.empty(),
                                .comment = source.comment};
  SQL_ASSIGN_OR_RETURN(extension.schema_oid, SchemaForExtension(c, source, name, statement));
  const std::string version = dependents.empty() ? statement.version : "";
  dependents.push_back(name);
  for (const std::string& other : source.required) {
    if (other == "plpgsql") continue;
    if (c.catalog().FindExtension(other) == nullptr) {
      if (!statement.cascade) {
        return SqlStatus("42704", "required extension " + Quoted(other) + " is not installed")
            .WithHint("Use CREATE EXTENSION ... CASCADE to install required extensions too.");
      }
      if (std::ranges::count(dependents, other) > 0 || dependents.size() > kRequiredDepthMax) {
        return {"42P19", "cyclic dependency detected between extensions " + Quoted(other) +
                             " and " + Quoted(name)};
      }
      c.Notice("00000", "installing required extension " + Quoted(other));
      SQL_RETURN_IF_ERROR(InstallExtension(c, other, statement, dependents));
    }
    extension.required.push_back(c.catalog().FindExtension(other)->oid);
  }
  return RunScriptsTo(c, source, std::move(extension), version);
}

SqlResult<catalog::ExtensionPtr> OpenExtension(const Context& c, const std::string& name) {
  if (name == "plpgsql") return sql::FeatureNotSupported("changing the extension plpgsql");
  catalog::ExtensionPtr extension = c.catalog().FindExtension(name);
  if (extension == nullptr)
    return SqlStatus("42704", "extension " + Quoted(name) + " does not exist");
  SQL_RETURN_IF_ERROR(c.access().RequireOwner(extension->owner, "extension", name));
  return extension;
}

SqlResult<Oid> FindMember(Context& c, const parser::ObjectRef& ref) {
  using enum parser::TargetKind;
  if (!parser::RoutineKindWord(ref.kind).empty()) {
    SQL_ASSIGN_OR_RETURN(const catalog::RoutinePtr routine, binder::FindRoutine(ref, c.options()));
    SQL_RETURN_IF_ERROR(c.access().RequireOwner(routine->owner, "function", routine->name));
    return routine->oid;
  }
  parser::RelationName name;
  name.name = ref.name.back();
  if (ref.name.size() > 1) name.schema = ref.name[ref.name.size() - 2];
  if (ref.kind == kSchema) {
    SQL_ASSIGN_OR_RETURN(const SchemaDescriptor schema, OpenSchema(c, name.name));
    return schema.oid;
  }
  if (ref.kind == kType || ref.kind == kDomain) {
    SQL_ASSIGN_OR_RETURN(const UserType type, OpenType(c, name, ObjectKind::kType, false));
    return type.type != nullptr ? type.type->oid : type.relation->oid;
  }
  if (ref.kind > kSequence)
    return sql::FeatureNotSupported("ALTER EXTENSION on this kind of object");
  SQL_ASSIGN_OR_RETURN(const Relation relation, c.OpenRelation(name, false));
  return relation.sequence != nullptr ? relation.sequence->oid : relation.table->oid;
}

SqlStatus ChangeMembership(Context& c, ExtensionDescriptor extension,
                           const parser::ExtensionStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const Oid oid, FindMember(c, statement.member));
  const std::string what = Describe(c, *ObjectByOid(c.catalog(), oid));
  if (statement.action == Action::kRemoveMember) {
    if (std::erase(extension.members, oid) == 0)
      return {"55000", what + " is not a member of extension " + Quoted(extension.name)};
  } else if (const catalog::ExtensionPtr other = c.catalog().ExtensionOf(oid)) {
    return {"55000", what + " is already a member of extension " + Quoted(other->name)};
  } else {
    extension.members.push_back(oid);
  }
  return c.Put(&extension);
}

SqlStatus MoveExtension(Context& c, ExtensionDescriptor extension, const std::string& schema) {
  const auto is_routine = [&c](Oid oid) { return c.catalog().FindRoutineByOid(oid) != nullptr; };
  if (!extension.relocatable || !std::ranges::all_of(extension.members, is_routine)) {
    return {"0A000", "extension " + Quoted(extension.name) + " does not support SET SCHEMA"};
  }
  parser::RelationName place;
  place.schema = schema;
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(place));
  for (const Oid oid : extension.members) {
    const catalog::RoutinePtr routine = c.catalog().FindRoutineByOid(oid);
    SQL_RETURN_IF_ERROR(MoveRoutine(c, *routine, placement, routine->name));
  }
  extension.schema_oid = placement.schema_oid;
  return c.Put(&extension);
}

SqlStatus DropExtensions(Context& c, const parser::ExtensionStmt& statement) {
  std::vector<Object> objects;
  for (const std::string& name : statement.names) {
    const SqlResult<catalog::ExtensionPtr> extension = OpenExtension(c, name);
    if (extension.sqlstate() == "42704" && statement.if_exists) {
      c.Notice("00000", extension.status().message() + ", skipping");
      continue;
    }
    SQL_RETURN_IF_ERROR(extension.status());
    objects.push_back({Object::Kind::kExtension, (*extension)->oid});
  }
  return DropObjects(c, objects, statement.cascade);
}

}  // namespace

SqlStatus RunExtensionStatement(Context& c, const parser::ExtensionStmt& statement) {
  if (statement.action == Action::kDrop) return DropExtensions(c, statement);
  const std::string& name = statement.names[0];
  if (statement.action == Action::kCreate) {
    if (name != "plpgsql" && c.catalog().FindExtension(name) == nullptr)
      return InstallExtension(c, name, statement, {});
    if (!statement.if_exists) return {"42710", "extension " + Quoted(name) + " already exists"};
    c.Notice("42710", "extension " + Quoted(name) + " already exists, skipping");
    return {};
  }
  SQL_ASSIGN_OR_RETURN(const catalog::ExtensionPtr extension, OpenExtension(c, name));
  if (statement.action == Action::kSetSchema) return MoveExtension(c, *extension, statement.schema);
  if (statement.action != Action::kUpdate) return ChangeMembership(c, *extension, statement);
  SQL_ASSIGN_OR_RETURN(const ExtensionSource source, FindExtensionSource(c.catalog(), name));
  return RunScriptsTo(c, source, *extension, statement.version);
}

}  // namespace borealis::ddl
