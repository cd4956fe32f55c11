// Runs ALTER ... RENAME and ALTER ... SET SCHEMA. Stored expressions name objects, and are
// rewritten; views and constraints refer to them by id, and need nothing.
#include <algorithm>
#include <map>
#include <utility>

#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/dependencies.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/schemas.h"
#include "writer-node/ddl/tables.h"
#include "writer-node/ddl/types.h"

namespace borealis::ddl {
namespace {

using RefKind = Reference::Kind;

constexpr std::string_view kDuplicateTable = "42P07";
constexpr std::string_view kDuplicateObject = "42710";

// Stores objects under new names, and then makes the stored expressions follow all of them at once.
class Mover {
 public:
  explicit Mover(Context& c) : c_(c) {}

  template <typename T>
  SqlStatus Move(T object, Oid schema_oid, const std::string& schema, const std::string& name) {
    for (const RefKind kind : KindsOf(object))
      moves_[{kind, object.schema, object.name}] = {schema, name};
    object.schema_oid = schema_oid;
    object.schema = schema;
    object.name = name;
    return c_.Put(&object);
  }

  SqlStatus Finish() {
    return RewriteAllExpressions(c_, [this](Reference* r) {
      const auto move = moves_.find({r->kind, r->ResolvedSchema(), r->name});
      if (move != moves_.end()) r->Set(move->second.first, move->second.second);
    });
  }

 private:
  static std::vector<RefKind> KindsOf(const TableDescriptor&) {
    return {RefKind::kRelation, RefKind::kType};
  }
  static std::vector<RefKind> KindsOf(const SequenceDescriptor&) { return {RefKind::kRelation}; }
  static std::vector<RefKind> KindsOf(const catalog::RoutineDescriptor&) {
    return {RefKind::kFunction};
  }
  static std::vector<RefKind> KindsOf(const TypeDescriptor&) { return {RefKind::kType}; }
  static std::vector<RefKind> KindsOf(const catalog::CollationDescriptor&) {
    return {RefKind::kCollation};
  }

  Context& c_;
  std::map<std::tuple<RefKind, std::string, std::string>, std::pair<std::string, std::string>>
      moves_;
};

template <typename T>
SqlStatus RenameInSchema(Context& c, const T& object, const std::string& name) {
  SQL_RETURN_IF_ERROR(c.access().RequireOnSchema(object.schema_oid, catalog::kCreatePrivilege));
  Mover mover(c);
  SQL_RETURN_IF_ERROR(mover.Move(object, object.schema_oid, object.schema, name));
  return mover.Finish();
}

SqlStatus RenameSchema(Context& c, const std::string& from, const std::string& to) {
  SQL_ASSIGN_OR_RETURN(SchemaDescriptor schema, OpenSchema(c, from));
  SQL_RETURN_IF_ERROR(CheckSchemaName(c, to));
  if (schema.temporary_of) return sql::FeatureNotSupported("renaming a temporary schema");
  schema.name = to;
  SQL_RETURN_IF_ERROR(c.Put(&schema));
  // Transactions that use the tables go on: they know them by their ids.
  const ScopedLockMode mode(c, LockKind::kShareUpdateExclusive);
  Mover mover(c);
  const auto move = [&](const auto& object) -> SqlStatus {
    if constexpr (requires { object.schema; }) {
      if (object.schema_oid == schema.oid) return mover.Move(object, schema.oid, to, object.name);
    }
    return {};
  };
  SQL_RETURN_IF_ERROR(catalog::KindsInDatabase::ForEachObject<SqlStatus>(c.catalog(), move));
  return mover.Finish();
}

SqlStatus RenameColumn(TableDescriptor* table, const std::string& from, const std::string& to) {
  const auto column = RequireColumn(table, from);
  if (!column.ok()) return {"42703", "column " + Quoted(from) + " does not exist"};
  if (table->FindColumn(to) != nullptr)
    return {"42701", ColumnOfRelation(*table, to) + " already exists"};
  (*column)->name = to;
  RewriteExpressions(table, [&](Reference* r) {
    if (r->Names(RefKind::kColumn, "", from)) r->name = to;
  });
  return {};
}

// An index and the constraint that it backs have one name.
SqlStatus RenameIndex(Context& c, TableDescriptor* table, IndexId index, const std::string& to) {
  SQL_RETURN_IF_ERROR(c.CheckNameIsFree(table->schema, to, false).status());
  if (const ConstraintDescriptor* backed = table->ConstraintOf(index)) {
    SQL_RETURN_IF_ERROR(CheckConstraintNameIsFree(*table, to));
    (*RequireConstraint(table, backed->name))->name = to;
  }
  MutableIndex(table, index)->name = to;
  return {};
}

SqlStatus RenameConstraint(Context& c, TableDescriptor* table, const std::string& from,
                           const std::string& to) {
  const auto found = RequireConstraint(table, from);
  if (!found.ok()) {
    return {"42704",
            "constraint " + Quoted(from) + " for table " + Quoted(table->name) + " does not exist"};
  }
  ConstraintDescriptor* constraint = *found;
  if (table->ConstraintOf(constraint->index) == constraint)
    return RenameIndex(c, table, constraint->index, to);
  SQL_RETURN_IF_ERROR(CheckConstraintNameIsFree(*table, to));
  constraint->name = to;
  return {};
}

SqlStatus RenameRelation(Context& c, const Relation& relation,
                         const parser::RenameStmt& statement) {
  const std::string& to = statement.new_name;
  const bool whole = statement.what == parser::RenameKind::kObject;
  if (whole && !relation.index) {
    const ScopedLockMode mode(c, LockKind::kAccessExclusive);  // also for ALTER INDEX
    SQL_RETURN_IF_ERROR(relation.sequence ? c.Lock(*relation.sequence) : c.Lock(*relation.table));
    SQL_RETURN_IF_ERROR(c.CheckNameIsFree(relation.schema(), to, false).status());
    return relation.sequence ? RenameInSchema(c, *relation.sequence, to)
                             : RenameInSchema(c, *relation.table, to);
  }
  if (!whole && (relation.index || relation.sequence != nullptr)) {
    return {"42809", "cannot rename columns of relation " + Quoted(relation.name())};
  }
  std::vector<TablePtr> tables;
  if (!whole) {
    SQL_ASSIGN_OR_RETURN(tables, TablesToRenameIn(c, *relation.table, statement));
  }
  tables.insert(tables.begin(), relation.table);
  for (const TablePtr& each : tables) {
    SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(each->id));
    if (whole) {
      SQL_RETURN_IF_ERROR(RenameIndex(c, &table, relation.index, to));
    } else if (statement.what == parser::RenameKind::kColumn) {
      SQL_RETURN_IF_ERROR(RenameColumn(&table, statement.old_name, to));
    } else {
      SQL_RETURN_IF_ERROR(RenameConstraint(c, &table, statement.old_name, to));
    }
    SQL_RETURN_IF_ERROR(c.Put(&table));
  }
  return {};
}

// Opens a type that is not the row type of a table or view.
SqlResult<UserType> OpenOwnType(Context& c, const parser::RelationName& name, ObjectKind kind) {
  SQL_ASSIGN_OR_RETURN(UserType found, OpenType(c, name, kind, false));
  if (found.type != nullptr || found.relation->kind == RelationKind::kComposite) return found;
  return SqlStatus("42809", name.name + " is a table's row type")
      .WithHint("Use ALTER TABLE instead.");
}

SqlStatus RenameType(Context& c, const parser::RenameStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const UserType found, OpenOwnType(c, statement.table, statement.object));
  if (found.type == nullptr) return RenameRelation(c, {found.relation, {}, nullptr}, statement);
  if (statement.what == parser::RenameKind::kConstraint) {
    return RenameDomainConstraint(c, *found.type, statement.old_name, statement.new_name);
  }
  SQL_RETURN_IF_ERROR(CheckTypeNameIsFree(c, found.type->schema, statement.new_name));
  return RenameInSchema(c, *found.type, statement.new_name);
}

template <typename T>
SqlStatus MoveToSchema(Context& c, const T& object, const std::string& schema, Mover* mover) {
  parser::RelationName name;
  name.schema = schema;
  name.name = object.name;
  if (schema.starts_with("pg_temp") || object.schema == c.options().temp_schema) {
    return {"0A000", "cannot move objects into or out of temporary schemas"};
  }
  SQL_ASSIGN_OR_RETURN(const Placement target, c.Place(name));
  SqlStatus moved = mover->Move(object, target.schema_oid, target.schema, object.name);
  if (moved.sqlstate() == kDuplicateTable || moved.sqlstate() == kDuplicateObject) {
    moved.mutable_error().message += " in schema " + Quoted(schema);
  }
  return moved;
}

SqlStatus MoveRelation(Context& c, const Relation& relation, const std::string& schema,
                       Mover* mover) {
  if (relation.index) {
    return SqlStatus("42809", "cannot change schema of index " + Quoted(relation.name()))
        .WithHint("Change the schema of the table instead.");
  }
  if (relation.sequence != nullptr) {
    const TablePtr table = c.catalog().FindTable(relation.sequence->owned_by_table);
    if (table == nullptr) return MoveToSchema(c, *relation.sequence, schema, mover);
    return SqlStatus("0A000", "cannot move an owned sequence into another schema")
        .WithDetail("Sequence " + Quoted(relation.name()) + " is linked to table " +
                    Quoted(table->name) + ".");
  }
  SQL_RETURN_IF_ERROR(MoveToSchema(c, *relation.table, schema, mover));
  for (const catalog::SequencePtr& owned : c.catalog().SequencesOwnedBy(relation.table->id)) {
    SQL_RETURN_IF_ERROR(MoveToSchema(c, *owned, schema, mover));
  }
  return {};
}

}  // namespace

SqlStatus Rename(Context& c, const parser::RenameStmt& statement) {
  const ObjectKind kind = statement.object;
  if (kind == ObjectKind::kSchema) return RenameSchema(c, statement.table.name, statement.new_name);
  if (kind == ObjectKind::kCollation) {
    SQL_ASSIGN_OR_RETURN(const catalog::CollationPtr collation,
                         OpenCollation(c, statement.table, false));
    return RenameInSchema(c, *collation, statement.new_name);
  }
  const bool column = statement.what == parser::RenameKind::kColumn;
  if ((kind == ObjectKind::kType || kind == ObjectKind::kDomain) && !column)
    return RenameType(c, statement);
  SQL_ASSIGN_OR_RETURN(const Relation relation,
                       c.OpenRelation(statement.table, statement.if_exists));
  if (!relation) return {};
  // PostgreSQL lets ALTER INDEX rename any relation.
  if (kind != ObjectKind::kIndex && !column) SQL_RETURN_IF_ERROR(CheckAlterKind(relation, kind));
  return RenameRelation(c, relation, statement);
}

SqlStatus SetSchema(Context& c, const parser::SetSchemaStmt& statement) {
  Mover mover(c);
  const ObjectKind kind = statement.object;
  if (kind == ObjectKind::kCollation) {
    SQL_ASSIGN_OR_RETURN(const catalog::CollationPtr collation,
                         OpenCollation(c, statement.name, false));
    SQL_RETURN_IF_ERROR(MoveToSchema(c, *collation, statement.schema, &mover));
  } else if (kind == ObjectKind::kType || kind == ObjectKind::kDomain) {
    SQL_ASSIGN_OR_RETURN(const UserType found, OpenOwnType(c, statement.name, kind));
    SQL_RETURN_IF_ERROR(found.type ? MoveToSchema(c, *found.type, statement.schema, &mover)
                                   : MoveToSchema(c, *found.relation, statement.schema, &mover));
  } else {
    SQL_ASSIGN_OR_RETURN(const Relation relation,
                         c.OpenRelation(statement.name, statement.if_exists));
    if (!relation) return {};
    SQL_RETURN_IF_ERROR(CheckAlterKind(relation, kind));
    SQL_RETURN_IF_ERROR(MoveRelation(c, relation, statement.schema, &mover));
  }
  return mover.Finish();
}

}  // namespace borealis::ddl
