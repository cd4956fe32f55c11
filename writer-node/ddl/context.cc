#include "writer-node/ddl/context.h"

#include <algorithm>

#include "common/sql/io.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/ddl/code_services.h"
#include "writer-node/executor/deferred.h"
#include "writer-node/executor/executor.h"
#include "writer-node/parser/parser.h"

namespace borealis::ddl {

ObjectKind Relation::kind() const {
  if (sequence != nullptr) return ObjectKind::kSequence;
  if (index) return ObjectKind::kIndex;
  if (table->kind == RelationKind::kView) return ObjectKind::kView;
  if (table->kind == RelationKind::kMaterializedView) return ObjectKind::kMaterializedView;
  return table->kind == RelationKind::kComposite ? ObjectKind::kType : ObjectKind::kTable;
}

const std::string& Relation::name() const {
  if (sequence != nullptr) return sequence->name;
  return index ? table->FindIndex(index)->name : table->name;
}

std::string KindName(ObjectKind kind) {
  switch (kind) {
    case ObjectKind::kTable:
      return "table";
    case ObjectKind::kIndex:
      return "index";
    case ObjectKind::kSequence:
      return "sequence";
    case ObjectKind::kView:
      return "view";
    case ObjectKind::kMaterializedView:
      return "materialized view";
    case ObjectKind::kType:
      return "type";
    case ObjectKind::kDomain:
      return "domain";
    case ObjectKind::kCollation:
      return "collation";
    case ObjectKind::kSchema:
      return "schema";
  }
  return "";
}

std::string KindKeyWords(ObjectKind kind) {
  std::string words = KindName(kind);
  for (char& c : words) c = c == ' ' ? c : static_cast<char>(c - 'a' + 'A');
  return words;
}

SqlStatus WrongKind(const std::string& name, ObjectKind wanted) {
  const std::string article = wanted == ObjectKind::kIndex ? "an " : "a ";
  return {"42809", Quoted(name) + " is not " + article + KindName(wanted)};
}

std::string NameAsWritten(const parser::RelationName& name) {
  return name.schema.empty() ? name.name : name.schema + "." + name.name;
}

Context::Context(Host& host, std::string_view text)
    : host_(host), store_(host.catalog(), host.txn()) {
  options_.text = text;
  eval_.session = host.functions();
}

SqlStatus Context::Refresh() {
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, host_.ExactCatalog());
  if (!snapshot->database_exists()) return {"3D000", "the session's database has been dropped"};
  seen_.push_back(snapshot);
  options_ = host_.BindOptionsFor(snapshot, options_.text);
  if (entered_) {
    options_.search_path.insert(options_.search_path.begin(), entered_->name);
    options_.role = entered_->owner;
  }
  return {};
}

catalog::Rights Context::rights() const {
  CodeServices* const code = host_.code();
  catalog::Rights rights = code != nullptr ? code->rights() : catalog::Rights();
  rights.role = role();
  return rights;
}

// A host without a session runs no function of a user.
SqlStatus Context::RunWith(const catalog::Rights& rights, const Work& work) {
  CodeServices* const code = host_.code();
  return code != nullptr ? code->RunWith(rights, work) : work();
}

void Context::EnterSchema(const SchemaDescriptor& schema) {
  entered_ = schema;
}

binder::BindOptions Context::StoredOptions() const {
  binder::BindOptions stored = options_;
  stored.search_path = {"public"};
  stored.temp_schema.clear();
  stored.stored_text = true;
  stored.text = {};
  return stored;
}

SqlStatus Context::CheckCancel() {
  return eval_.session != nullptr ? eval_.session->CheckCancel() : SqlStatus();
}

void Context::Notice(std::string sqlstate, std::string message, std::string detail) {
  host_.Notice(std::move(sqlstate), std::move(message), std::move(detail));
}

SqlStatus Context::At(int location, SqlStatus error) const {
  if (!error.ok()) error.set_position(parser::CharacterPosition(options_.text, location));
  return error;
}

SqlStatus Context::Translate(const Status& status) {
  if (status.ok()) return {};
  if (status.code() == Code::kAlreadyExists && store_.relation_name_was_taken()) {
    return {"42P07", status.message()};
  }
  if (status.code() == Code::kAlreadyExists) return sql::FromStatus(status);
  return executor::FromTxn(status, *txn(), &catalog());
}

SqlStatus Context::RequireNoPendingChecks(const TableDescriptor& table, std::string_view command) {
  return executor::CheckNoPendingChecks({txn(), host_.catalog(), options_.catalog, eval_.session},
                                        table, command);
}

SqlResult<std::vector<std::string>> Context::SchemasFor(const parser::RelationName& name,
                                                        bool missing_ok) const {
  if (!name.catalog.empty() && name.catalog != catalog().database().name) {
    return SqlStatus("0A000", "cross-database references are not implemented: " +
                                  Quoted(name.catalog + "." + NameAsWritten(name)));
  }
  if (name.schema == "pg_temp") return std::vector<std::string>{options_.temp_schema};
  if (!name.schema.empty()) {
    const SchemaDescriptor* schema = catalog().FindSchema(name.schema);
    if (schema != nullptr) {
      SQL_RETURN_IF_ERROR(access().RequireOwnIfTemporary(name.schema, options_.temp_schema));
      SQL_RETURN_IF_ERROR(access().RequireOnSchema(schema->oid, catalog::kUsagePrivilege));
    } else if (!missing_ok) {
      return SqlStatus("3F000", "schema " + Quoted(name.schema) + " does not exist");
    }
    return std::vector<std::string>{name.schema};
  }
  std::vector<std::string> path = options_.search_path;
  for (const char* implicit : {"pg_catalog", "pg_temp"}) {
    if (std::ranges::find(path, implicit) == path.end()) path.insert(path.begin(), implicit);
  }
  std::ranges::replace(path, std::string("pg_temp"), options_.temp_schema);
  return path;
}

SqlResult<Relation> Context::FindRelation(const parser::RelationName& name, bool missing_ok) const {
  SQL_ASSIGN_OR_RETURN(const std::vector<std::string> schemas, SchemasFor(name, missing_ok));
  for (const std::string& schema : schemas) {
    Relation found;
    found.table = catalog().FindTable(schema, name.name);
    found.sequence = catalog().FindSequence(schema, name.name);
    if (const auto index = catalog().FindIndex(schema, name.name)) {
      found.table = index->table;
      found.index = index->index;
    }
    if (found) return found;
  }
  if (missing_ok) return Relation();
  return SqlStatus("42P01", "relation " + Quoted(NameAsWritten(name)) + " does not exist");
}

SqlResult<Relation> Context::LockRelation(const parser::RelationName& name, LockKind mode,
                                          const RelationCheck& check, bool missing_ok) {
  SQL_ASSIGN_OR_RETURN(Relation relation, FindRelation(name, missing_ok));
  if (!relation) return relation;
  if (check != nullptr) SQL_RETURN_IF_ERROR(check(relation));
  if (relation.sequence != nullptr) {
    SQL_RETURN_IF_ERROR(Translate(store_.locks().LockRelation(relation.sequence->id, mode)));
  } else {
    SQL_RETURN_IF_ERROR(Lock(*relation.table, mode));
  }
  return relation;
}

SqlResult<Relation> Context::OpenRelation(const parser::RelationName& name, bool if_exists) {
  const auto is_owner = [this](const Relation& found) { return RequireOwner(found); };
  SQL_ASSIGN_OR_RETURN(Relation relation, LockRelation(name, lock_mode_, is_owner, if_exists));
  if (!relation) Notice("00000", "relation " + Quoted(name.name) + " does not exist, skipping");
  return relation;
}

SqlStatus Context::RequireUserTable(const TableDescriptor& table) const {
  if (table.is_virtual) {
    return {"42501", "permission denied: " + Quoted(table.name) + " is a system catalog"};
  }
  if (table.persistence == Persistence::kTemporary && table.schema != options_.temp_schema) {
    return {"0A000", "cannot access temporary tables of other sessions"};
  }
  return {};
}

SqlStatus Context::RequireOwner(const Relation& relation) const {
  if (relation.table != nullptr) SQL_RETURN_IF_ERROR(RequireUserTable(*relation.table));
  const Oid owner = relation.sequence ? relation.sequence->owner : relation.table->owner;
  const std::string kind = KindName(relation.kind());
  // Whoever can alter one of these can make it show what it is there to hide.
  if (relation.table != nullptr && (relation.table->is_view() || relation.table->row_security))
    return access().RequireOwner(owner, kind, relation.name());
  return access().RequireMayAlter(owner, kind, relation.name());
}

SqlStatus Context::RequireTrueOwner(const TableDescriptor& table) const {
  return access().RequireOwner(table.owner, catalog::RelationKindName(table.kind), table.name);
}

SqlStatus Context::Lock(const TableDescriptor& table) {
  return Lock(table, lock_mode_);
}

SqlStatus Context::Lock(const TableDescriptor& table, LockKind mode) {
  if (table.is_virtual || table.persistence == Persistence::kTemporary) return {};
  const IndexId rows = table.has_storage() ? table.primary.id : IndexId();
  return Translate(store_.locks().LockRelation(table.id, mode, rows));
}

SqlStatus Context::Lock(const SequenceDescriptor& sequence) {
  if (sequence.persistence == Persistence::kTemporary) return {};
  return Translate(store_.locks().LockRelation(sequence.id, lock_mode_));
}

SqlResult<TableDescriptor> Context::Edit(TableId table) {
  const TablePtr found = catalog().FindTable(table);
  if (found == nullptr) return SqlStatus("40001", "a table was dropped concurrently");
  SQL_RETURN_IF_ERROR(Lock(*found));
  SQL_RETURN_IF_ERROR(
      Translate(txn()->Lock(catalog::TableKey(table), wire::AccessKind::kNoKeyUpdate).status()));
  return *found;
}

SqlResult<Placement> Context::PlaceTemporary() {
  if (rights().restricted)
    return SqlStatus("42501", "cannot create temporary table within security-restricted operation");
  if ((access().On(catalog().database()) & catalog::kTemporaryPrivilege) == 0) {
    return SqlStatus("42501", "permission denied to create temporary tables in database " +
                                  Quoted(catalog().database().name));
  }
  SQL_ASSIGN_OR_RETURN(const std::string name, host_.ClaimTemporarySchema());
  if (catalog().FindSchema(name) == nullptr) {
    SchemaDescriptor schema;
    schema.name = name;
    schema.database = database();
    schema.temporary_of = host_.catalog()->manager()->storage()->incarnation();
    // The session may change its role. What keeps other sessions out is not the ACL.
    schema.acl = std::vector<catalog::AclItem>{
        {0, schema.owner, catalog::kUsagePrivilege | catalog::kCreatePrivilege, 0}};
    SQL_RETURN_IF_ERROR(Put(&schema));
  }
  return Placement{catalog().FindSchema(name)->oid, name, Persistence::kTemporary};
}

SqlResult<Placement> Context::Place(const parser::RelationName& name) {
  SQL_RETURN_IF_ERROR(At(name.location, SchemasFor(name, false).status()));
  std::string schema = name.schema.empty() && name.temporary ? "pg_temp" : name.schema;
  for (const std::string& candidate : options_.search_path) {
    if (!schema.empty()) break;
    if (candidate == "pg_temp" || catalog().FindSchema(candidate) != nullptr) schema = candidate;
  }
  if (schema.empty()) {
    return At(name.location, {"3F000", "no schema has been selected to create in"});
  }
  if (schema == "pg_temp" || schema == options_.temp_schema) {
    if (!name.unlogged) return PlaceTemporary();
    return At(name.location,
              {"42P16", "only temporary relations may be created in temporary schemas"});
  }
  const SchemaDescriptor& found = *catalog().FindSchema(schema);
  if (found.temporary_of) {
    return At(name.location,
              {"42P16", "cannot create relations in temporary schemas of other sessions"});
  }
  if (name.temporary) {
    return At(name.location, {"42P16", "cannot create temporary relation in non-temporary schema"});
  }
  SQL_RETURN_IF_ERROR(
      At(name.location, access().RequireOnSchema(found.oid, catalog::kCreatePrivilege)));
  if (found.oid == catalog::kPgCatalogSchemaOid || found.oid == catalog::kInformationSchemaOid) {
    return SqlStatus("42501", "permission denied to create " + Quoted(schema + "." + name.name))
        .WithDetail("System catalog modifications are currently disallowed.");
  }
  SQL_RETURN_IF_ERROR(Translate(store_.LockSchemaToUse(found)));
  return Placement{found.oid, schema,
                   name.unlogged ? Persistence::kUnlogged : Persistence::kPermanent};
}

SqlResult<bool> Context::CheckNameIsFree(const std::string& schema, const std::string& name,
                                         bool if_not_exists) {
  if (!catalog().RelationExists(schema, name)) return true;
  const std::string message = "relation " + Quoted(name) + " already exists";
  if (!if_not_exists) return SqlStatus("42P07", message);
  Notice("42P07", message + ", skipping");
  return false;
}

SqlResult<Oid> Context::FindOwner(const std::string& name) const {
  if (name.empty()) return role();
  const catalog::RolePtr found = catalog().FindRole(name);
  if (found == nullptr) return SqlStatus("42704", "role " + Quoted(name) + " does not exist");
  return found->oid;
}

std::string Context::DisplayName(const std::string& schema, const std::string& name) const {
  const std::vector<std::string>& path = options_.search_path;
  const bool visible =
      schema == options_.temp_schema || std::ranges::find(path, schema) != path.end();
  return (visible ? "" : sql::QuoteIdentifier(schema) + ".") + sql::QuoteIdentifier(name);
}

}  // namespace borealis::ddl
