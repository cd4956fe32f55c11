// Resolves the names of types, collations and the objects that reg* literals name.
#include "common/sql/collation.h"
#include "common/sql/missing.h"
#include "common/sql/types/object_names.h"
#include "common/sql/user_types.h"
#include "writer-node/binder/bind_expr_internal.h"
#include "writer-node/binder/bind_routine.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/sql_types.h"

namespace borealis::binder {
namespace {

// Bounds domain constraints that convert to other domains, or to their own.
constexpr int kDomainNestingMax = 16;

// Checks USAGE on a schema that the statement itself names: now, since DDL has no plan, and again
// whenever the plan runs. Views and stored expressions were checked when they were defined.
sql::SqlStatus RequireSchemaUsage(Binder& binder, const std::string& name) {
  const catalog::SchemaDescriptor* schema = binder.catalog_.FindSchema(name);
  if (schema == nullptr || name == "pg_catalog" || binder.view_ != nullptr ||
      binder.in_stored_text_ || binder.options_.text.empty()) {
    return {};
  }
  binder.out_->privileges.push_back({.object = schema->oid});
  return catalog::RoleAccess(binder.catalog_, binder.options_.role)
      .RequireOnSchema(schema->oid, catalog::kUsagePrivilege);
}

}  // namespace

void CheckTemporarySchema(Binder& binder, const std::string& schema, int location) {
  if (!schema.starts_with("pg_temp_") || binder.view_ != nullptr || binder.in_stored_text_ ||
      binder.options_.stored_text || binder.options_.temp_schema == schema) {
    return;
  }
  sql::SqlStatus usable = catalog::RoleAccess(binder.catalog_, binder.options_.role)
                              .RequireOwnIfTemporary(schema, binder.options_.temp_schema);
  if (!usable.ok()) Rethrow(std::move(usable), location);
}

std::vector<std::string> SchemasToSearch(Binder& binder, const parser::QualifiedName& name,
                                         int location) {
  if (name.size() == 1) return binder.path();
  if (name.size() > 3) {
    Fail("42601", "improper qualified name (too many dotted names): " + parser::NameText(name),
         location);
  }
  if (name.size() == 3 && name[0] != binder.catalog_.database().name) {
    Fail("0A000", "cross-database references are not implemented: " + parser::NameText(name),
         location);
  }
  const std::string& schema = name[name.size() - 2];
  if (schema == "pg_temp") return {binder.options_.temp_schema};
  if (schema != "pg_catalog" && schema != "information_schema" &&
      binder.catalog_.FindSchema(schema) == nullptr) {
    Fail("3F000", "schema \"" + schema + "\" does not exist", location);
  }
  CheckTemporarySchema(binder, schema, location);
  if (sql::SqlStatus usable = RequireSchemaUsage(binder, schema); !usable.ok()) {
    Rethrow(std::move(usable), location);
  }
  return {schema};
}

namespace {

// Returns the type that "table.column%TYPE" stands for.
sql::Type TypeOfColumn(Binder& binder, const parser::TypeName& name) {
  const parser::QualifiedName& parts = name.names;
  parser::RelationName relation;
  relation.name = parts[parts.size() - 2];
  if (parts.size() > 2) relation.schema = parts[parts.size() - 3];
  const catalog::TablePtr table = binder.RequireTable(relation);
  const catalog::ColumnDescriptor* column = table->FindColumn(parts.back());
  if (column == nullptr) {
    Fail("42703",
         "column \"" + parts.back() + "\" of relation \"" + relation.name + "\" does not exist");
  }
  PrepareType(binder, column->type());
  return column->type();
}

// The domains of information_schema are their base types here.
std::optional<sql::Type> InformationSchemaType(std::string_view name) {
  if (name == "sql_identifier") return sql::Type{sql::oid::kName, -1};
  if (name == "cardinal_number") return sql::Type{sql::oid::kInt4, -1};
  if (name == "character_data" || name == "yes_or_no") return sql::Type{sql::oid::kVarchar, -1};
  if (name == "time_stamp") return sql::Type{sql::oid::kTimestamptz, -1};
  return std::nullopt;
}

sql::Type RequireNamedType(Binder& binder, const parser::TypeName& name) {
  const std::string& last = name.names.back();
  bool builtin = false;
  for (const std::string& schema : SchemasToSearch(binder, name.names, name.location)) {
    builtin |= schema == "pg_catalog";
    std::optional<sql::Type> type = catalog::FindSqlType(binder.catalog_, schema, last);
    if (!type && schema == "information_schema") type = InformationSchemaType(last);
    if (type) return std::move(*type);
  }
  if (builtin && sql::IsPostgresType(last)) Unsupported("type \"" + last + "\"", name.location);
  Fail("42704",
       "type \"" + parser::NameText(name.names) + (name.array_dimensions > 0 ? "[]" : "") +
           "\" does not exist",
       name.location);
}

void BindDomainChecks(Binder& binder, const sql::TypeDefinition& domain) {
  int& depth = binder.typer_.hooks()->domain_depth;
  if (++depth > kDomainNestingMax) {
    Fail("54001",
         "the constraints of domain " + std::string(domain.name) + " are nested too deeply");
  }
  Scope scope(nullptr);
  scope.unqualified.push_back({"value", 0, domain.base});
  auto checks = std::make_unique<sql::BoundDomainChecks>();
  for (const sql::DomainCheck& check : domain.checks) {
    ExprPtr condition = binder.BindCatalogExpr(check.sql, &scope, Clause::kDomainCheck);
    checks->push_back(Check(sql::CoerceToBool(std::move(condition), "CHECK"), -1));
  }
  --depth;
  const sql::BoundDomainChecks* none = nullptr;
  if (domain.bound_checks.compare_exchange_strong(none, checks.get()))
    static_cast<void>(checks.release());
}

std::optional<uint32_t> FindRelationOid(const catalog::CatalogSnapshot& catalog,
                                        const std::vector<std::string>& path,
                                        const std::vector<std::string>& name) {
  if (name.size() > 3) return std::nullopt;
  std::vector<std::string> schemas = path;
  if (name.size() > 1)
    schemas = {name[name.size() - 2] == "pg_temp" ? path.front() : name[name.size() - 2]};
  for (const std::string& schema : schemas) {
    if (auto table = catalog.FindTable(schema, name.back())) return table->oid;
    if (auto sequence = catalog.FindSequence(schema, name.back())) return sequence->oid;
    if (auto index = catalog.FindIndex(schema, name.back())) {
      const catalog::IndexDescriptor* found = index->table->FindIndex(index->index);
      if (found != nullptr) return found->oid;
    }
  }
  return std::nullopt;
}

// Looks the name in a regclass, regnamespace or regrole literal up in the statement's catalog.
sql::SqlResult<std::optional<sql::Datum>> ReadObjectLiteral(Binder& binder, const sql::Type& type,
                                                            std::string_view text) {
  const bool named = type.oid == sql::oid::kRegclass || type.oid == sql::oid::kRegnamespace ||
                     type.oid == sql::oid::kRegrole;
  const bool number =
      !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
  if (!named || number || text == "-") return std::optional<sql::Datum>();
  SQL_ASSIGN_OR_RETURN(const auto parts, sql::SplitQualifiedName(text));
  if (parts.size() > 1) SQL_RETURN_IF_ERROR(RequireSchemaUsage(binder, parts[parts.size() - 2]));
  if (const auto found = FindNamedObject(binder.catalog_, binder.path(), type.oid, text)) {
    binder.out_->names.push_back({type.oid, std::string(text), *found});
    return std::optional(sql::Datum::Int(*found));
  }
  const std::string missing = " \"" + parser::NameText(parts) + "\" does not exist";
  if (type.oid == sql::oid::kRegclass && parts.size() == 2 && parts[0] != "pg_temp" &&
      binder.catalog_.FindSchema(parts[0]) == nullptr) {
    return sql::SqlStatus("3F000", "schema \"" + parts[0] + "\" does not exist");
  }
  if (type.oid == sql::oid::kRegclass) return sql::SqlStatus("42P01", "relation" + missing);
  if (parts.size() > 1) return sql::SqlStatus("42602", "invalid name syntax");
  if (type.oid == sql::oid::kRegrole) return sql::SqlStatus("42704", "role" + missing);
  return sql::SqlStatus("3F000", "schema" + missing);
}

}  // namespace

std::optional<uint32_t> FindNamedObject(const catalog::CatalogSnapshot& catalog,
                                        const std::vector<std::string>& search_path,
                                        sql::TypeOid type, std::string_view text) {
  const auto name = sql::SplitQualifiedName(text);
  if (!name.ok()) return std::nullopt;
  if (type == sql::oid::kRegclass)
    return FindRelationOid(catalog, EffectivePath(search_path), *name);
  if (name->size() > 1) return std::nullopt;
  if (type == sql::oid::kRegnamespace) {
    const auto* schema = catalog.FindSchema(name->back());
    return schema == nullptr ? std::nullopt : std::optional<uint32_t>(schema->oid);
  }
  const auto role = catalog.FindRole(name->back());
  return role == nullptr ? std::nullopt : std::optional<uint32_t>(role->oid);
}

std::weak_ptr<const sql::BinderHooks> HooksOf(Binder& binder) {
  const std::shared_ptr<sql::BinderHooks>& hooks = binder.typer_.hooks();
  if (!hooks->read_literal) {
    hooks->read_literal = [&binder](const sql::Type& type, std::string_view text) {
      return ReadObjectLiteral(binder, type, text);
    };
  }
  return hooks;
}

void PrepareType(Binder& binder, const sql::Type& type) {
  const sql::TypeDefinition* definition = type.definition.get();
  if (definition == nullptr) return;
  if (definition->element != 0) return PrepareType(binder, sql::ElementType(type));
  for (const sql::RecordField& field : definition->fields) PrepareType(binder, field.type);
  PrepareType(binder, definition->subtype);
  if (!definition->is_domain()) return;
  PrepareType(binder, definition->base);
  if (definition->bound_checks.load() == nullptr) BindDomainChecks(binder, *definition);
  for (const auto& check : *definition->bound_checks.load()) {
    sql::Visit(*check, [&binder](const sql::Expr& e) {
      if (e.routine != nullptr) NoteCall(binder, e.routine);
      return true;
    });
  }
}

sql::Type TypeOfOid(Binder& binder, sql::TypeOid oid, int32_t typmod) {
  sql::Type type = catalog::FindSqlType(binder.catalog_, oid).value_or(sql::Type{oid, -1});
  type.typmod = typmod;
  if (type.definition != nullptr) binder.NoteType(oid);
  PrepareType(binder, type);
  return type;
}

sql::Type Binder::ResolveType(const parser::TypeName& name) {
  if (name.of_column) return TypeOfColumn(*this, name);
  const sql::TypeOid pinned = PinnedType(name.location);
  sql::Type type = pinned != 0 ? TypeOfOid(*this, pinned) : RequireNamedType(*this, name);
  if (type.definition != nullptr && type.oid != sql::oid::kRecord)
    NoteType(type.oid, name.location);
  if (!name.modifiers.empty() && type.definition != nullptr) {
    Fail("42601", "type modifier is not allowed for type \"" + parser::NameText(name.names) + "\"",
         name.location);
  }
  type.typmod = Check(sql::MakeTypmod(type.oid, name.modifiers), name.location);
  if (name.array_dimensions > 0) {
    sql::SqlResult<sql::Type> array = sql::ArrayType(type);
    if (!array.ok()) {
      Fail("42704", "type \"" + parser::NameText(name.names) + "[]\" does not exist",
           name.location);
    }
    type = std::move(array).value();
  }
  PrepareType(*this, type);
  return type;
}

sql::CollationPtr ResolveCollation(Binder& binder, const parser::QualifiedName& name,
                                   int location) {
  for (const std::string& schema : SchemasToSearch(binder, name, location)) {
    sql::CollationPtr found = catalog::FindSqlCollation(binder.catalog_, schema, name.back());
    if (found == nullptr) continue;
    if (found->oid == sql::kDefaultCollationOid) return nullptr;
    return found;
  }
  Fail("42704", "collation \"" + parser::NameText(name) + "\" for encoding \"UTF8\" does not exist",
       location);
}

}  // namespace borealis::binder
