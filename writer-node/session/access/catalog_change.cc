#include "writer-node/session/access/catalog_change.h"

#include <algorithm>

#include "writer-node/binder/routines.h"
#include "writer-node/catalog/encoding.h"

namespace borealis::session {
namespace {

using sql::SqlResult;
using sql::SqlStatus;

SqlStatus RequireRelationKind(CatalogObject& object, parser::TargetKind kind,
                              const std::string& name) {
  using parser::TargetKind;
  const std::string_view actual = object.name() == name ? object.kind_name() : "index";
  constexpr std::pair<TargetKind, std::string_view> kWords[] = {
      {TargetKind::kTable, "table"},
      {TargetKind::kView, "view"},
      {TargetKind::kMaterializedView, "materialized view"},
      {TargetKind::kSequence, "sequence"},
      {TargetKind::kIndex, "index"}};
  for (const auto& [known, word] : kWords) {
    if (known != kind || word == actual) continue;
    return {"42809", InQuotes(name) + (kind == TargetKind::kIndex ? " is not an " : " is not a ") +
                         std::string(word)};
  }
  return {};
}

}  // namespace

bool CatalogChange::HasAttribute(bool catalog::RoleDescriptor::*attribute) const {
  const catalog::RolePtr self = initial_->FindRoleByOid(access_.role());
  return self != nullptr && (self->superuser || (*self).*attribute);
}

SqlResult<catalog::RolePtr> CatalogChange::FindRole(const parser::RoleRef& role) const {
  catalog::RolePtr found;
  switch (role.kind) {
    case parser::RoleRef::Kind::kName:
      found = snapshot_->FindRole(role.name);
      break;
    case parser::RoleRef::Kind::kCurrentUser:
      found = snapshot_->FindRoleByOid(context_.current_role());
      break;
    case parser::RoleRef::Kind::kSessionUser:
      found = snapshot_->FindRoleByOid(context_.session_role());
      break;
    case parser::RoleRef::Kind::kPublic:
      break;
  }
  if (found == nullptr)
    return SqlStatus("42704", "role " + InQuotes(role.name) + " does not exist");
  return found;
}

SqlResult<std::vector<catalog::Oid>> CatalogChange::FindRoles(
    const std::vector<parser::RoleRef>& roles, bool allow_public) const {
  std::vector<catalog::Oid> oids;
  for (const parser::RoleRef& role : roles) {
    if (allow_public && role.kind == parser::RoleRef::Kind::kPublic) {
      oids.push_back(0);
      continue;
    }
    SQL_ASSIGN_OR_RETURN(const catalog::RolePtr found, FindRole(role));
    oids.push_back(found->oid);
  }
  return oids;
}

SqlResult<catalog::DatabasePtr> CatalogChange::FindDatabase(const std::string& name) const {
  if (catalog::DatabasePtr found = snapshot_->FindDatabase(name)) return found;
  return SqlStatus("3D000", "database " + InQuotes(name) + " does not exist");
}

SqlResult<catalog::SchemaDescriptor> CatalogChange::FindSchema(const std::string& name) const {
  if (const catalog::SchemaDescriptor* found = snapshot_->FindSchema(name)) return *found;
  return SqlStatus("3F000", "schema " + InQuotes(name) + " does not exist");
}

SqlResult<std::vector<std::string>> CatalogChange::SchemasFor(
    const parser::QualifiedName& name) const {
  if (name.size() > 3) {
    return SqlStatus("42601",
                     "improper qualified name (too many dotted names): " + parser::NameText(name));
  }
  if (name.size() == 3 && name[0] != snapshot_->database().name) {
    return SqlStatus("0A000",
                     "cross-database references are not implemented: " + parser::NameText(name));
  }
  if (name.size() == 1) return context_.functions().SearchPath(/*with_implicit=*/true);
  std::string written = name[name.size() - 2];
  const std::string temporary = context_.BindOptionsFor(snapshot_, "").temp_schema;
  if (written == "pg_temp" && !temporary.empty()) written = temporary;
  SQL_ASSIGN_OR_RETURN(const catalog::SchemaDescriptor schema, FindSchema(written));
  SQL_RETURN_IF_ERROR(access_.RequireOwnIfTemporary(schema.name, temporary));
  SQL_RETURN_IF_ERROR(access_.RequireOnSchema(schema.oid, catalog::kUsagePrivilege));
  return std::vector<std::string>{schema.name};
}

SqlResult<CatalogObject> CatalogChange::FindRelation(const parser::QualifiedName& name) const {
  SQL_ASSIGN_OR_RETURN(const std::vector<std::string> schemas, SchemasFor(name));
  for (const std::string& schema : schemas) {
    if (const auto table = snapshot_->FindTable(schema, name.back())) return CatalogObject{*table};
    if (const auto sequence = snapshot_->FindSequence(schema, name.back())) {
      return CatalogObject{*sequence};
    }
    if (const auto index = snapshot_->FindIndex(schema, name.back())) {
      return CatalogObject{*index->table};
    }
  }
  return SqlStatus("42P01", "relation " + InQuotes(parser::NameText(name)) + " does not exist");
}

SqlResult<CatalogObject> CatalogChange::FindType(const parser::QualifiedName& name) const {
  SQL_ASSIGN_OR_RETURN(const std::vector<std::string> schemas, SchemasFor(name));
  for (const std::string& schema : schemas) {
    if (schema == "pg_catalog" && sql::FindType(std::string_view(name.back())) != nullptr) {
      return sql::FeatureNotSupported("changing a built-in type");
    }
    if (const auto type = snapshot_->FindType(schema, name.back())) return CatalogObject{*type};
    const catalog::TablePtr table = snapshot_->FindTable(schema, name.back());
    if (table == nullptr) continue;
    if (table->kind == catalog::RelationKind::kComposite) return CatalogObject{*table};
    return SqlStatus("42809", table->name + " is a table's row type")
        .WithHint("Use ALTER TABLE instead.");
  }
  return SqlStatus("42704", "type " + InQuotes(parser::NameText(name)) + " does not exist");
}

SqlResult<CatalogObject> CatalogChange::FindCollation(const parser::QualifiedName& name) const {
  SQL_ASSIGN_OR_RETURN(const std::vector<std::string> schemas, SchemasFor(name));
  for (const std::string& schema : schemas) {
    if (const auto found = snapshot_->FindCollation(schema, name.back())) {
      return CatalogObject{*found};
    }
  }
  return SqlStatus("42704", "collation " + InQuotes(parser::NameText(name)) +
                                " for encoding \"UTF8\" does not exist");
}

SqlResult<CatalogObject> CatalogChange::FindObject(parser::TargetKind kind,
                                                   const parser::QualifiedName& name,
                                                   const parser::Signature& signature) const {
  using parser::TargetKind;
  switch (kind) {
    case TargetKind::kTable:
    case TargetKind::kView:
    case TargetKind::kMaterializedView:
    case TargetKind::kSequence:
    case TargetKind::kIndex:
    case TargetKind::kColumn:
    case TargetKind::kConstraint: {
      SQL_ASSIGN_OR_RETURN(CatalogObject object, FindRelation(name));
      SQL_RETURN_IF_ERROR(RequireRelationKind(object, kind, name.back()));
      return object;
    }
    case TargetKind::kSchema: {
      SQL_ASSIGN_OR_RETURN(catalog::SchemaDescriptor schema, FindSchema(name.back()));
      return CatalogObject{std::move(schema)};
    }
    case TargetKind::kDatabase: {
      SQL_ASSIGN_OR_RETURN(const catalog::DatabasePtr database, FindDatabase(name.back()));
      return CatalogObject{*database};
    }
    case TargetKind::kType:
      return FindType(name);
    case TargetKind::kDomain:
    case TargetKind::kDomainConstraint: {
      SQL_ASSIGN_OR_RETURN(CatalogObject object, FindType(name));
      const auto* type = object.As<catalog::TypeDescriptor>();
      if (type != nullptr && type->kind == catalog::TypeKind::kDomain) return object;
      return SqlStatus("42809", InQuotes(parser::NameText(name)) + " is not a domain");
    }
    case TargetKind::kCollation:
      return FindCollation(name);
    case TargetKind::kFunction:
    case TargetKind::kProcedure:
    case TargetKind::kRoutine:
    case TargetKind::kAggregate: {
      SQL_ASSIGN_OR_RETURN(
          const catalog::RoutinePtr routine,
          binder::FindRoutine({kind, name, "", signature}, context_.BindOptionsFor(snapshot_, "")));
      return CatalogObject{*routine};
    }
    case TargetKind::kTrigger:
    case TargetKind::kPolicy:
      return FindRelation(name);
    case TargetKind::kExtension:
      if (const auto extension = snapshot_->FindExtension(name.back()))
        return CatalogObject{*extension};
      if (name.back() == "plpgsql")
        return sql::FeatureNotSupported("changing the extension plpgsql");
      return SqlStatus("42704", "extension " + InQuotes(name.back()) + " does not exist");
    case TargetKind::kPublication:
      if (const auto publication = snapshot_->FindPublication(name.back())) {
        return CatalogObject{*publication};
      }
      return SqlStatus("42704", "publication " + InQuotes(name.back()) + " does not exist");
    case TargetKind::kLanguage:
      return sql::FeatureNotSupported("this statement on a language");
    case TargetKind::kRole:
      break;
  }
  return sql::FeatureNotSupported("this statement on a role");
}

SqlStatus CatalogChange::RequireOwner(CatalogObject& object) const {
  return access_.RequireOwner(object.owner(), object.kind_name(), object.name());
}

bool CatalogChange::IsShared(CatalogObject& object) const {
  if (snapshot_->database().enforce_privileges) return false;
  if (const auto* table = object.As<catalog::TableDescriptor>())
    return !table->is_view() && !table->row_security;
  return object.As<catalog::SequenceDescriptor>() != nullptr ||
         object.As<catalog::TypeDescriptor>() != nullptr ||
         object.As<catalog::SchemaDescriptor>() != nullptr;
}

SqlStatus CatalogChange::Stored(const Status& status) {
  SQL_RETURN_IF_ERROR(executor::FromTxn(status, *context_.txn(), snapshot_.get()));
  SQL_ASSIGN_OR_RETURN(snapshot_, context_.ExactCatalog());
  return context_.functions().CheckCancel();
}

// Privileges and comments are no concern of transactions that are writing to a table.
SqlStatus CatalogChange::Put(CatalogObject& object) {
  return Stored(std::visit([this](auto& d) { return ddl_.Put(&d); }, object.descriptor));
}

SqlStatus CatalogChange::Lock(const CatalogObject& object) {
  return Stored(
      std::visit([this](const auto& d) { return ddl_.LockToChange(&d); }, object.descriptor));
}

SqlStatus CatalogChange::RelyOnRole(catalog::Oid role) {
  if (context_.txn()->waits()) return {};
  return executor::FromTxn(context_.txn()->AddRead(catalog::RoleKey(role)), *context_.txn(),
                           snapshot_.get());
}

}  // namespace borealis::session
