// Finds the objects that a DROP statement names.
#include "writer-node/ddl/drop.h"

#include <algorithm>
#include <optional>

#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/schemas.h"
#include "writer-node/ddl/sequences.h"
#include "writer-node/ddl/steps.h"
#include "writer-node/ddl/types.h"

namespace borealis::ddl {
namespace {

using Found = SqlResult<std::optional<Object>>;

SqlStatus UseOtherDrop(const Relation& relation, ObjectKind named) {
  const ObjectKind kind = relation.kind();
  return WrongKind(relation.name(), named)
      .WithHint("Use DROP " + KindKeyWords(kind) + " to remove " +
                (kind == ObjectKind::kIndex ? "an " : "a ") + KindName(kind) + ".");
}

SqlStatus RequiredBy(const Context& c, const std::string& what, const Object& owner) {
  const std::string by = Describe(c, owner);
  return SqlStatus("2BP01", "cannot drop " + what + " because " + by + " requires it")
      .WithHint("You can drop " + by + " instead.");
}

Found FindRelationToDrop(Context& c, const parser::RelationName& name, ObjectKind kind) {
  const auto may_drop = [&](const Relation& found) -> SqlStatus {
    if (found.kind() != kind) return UseOtherDrop(found, kind);
    // Unlike altering a view, dropping it gives no rights. A schema's owner may drop all in it.
    const bool shared_view = kind == ObjectKind::kView && c.access().unrestricted();
    const SchemaDescriptor& schema = *c.catalog().FindSchema(found.schema());
    if (!shared_view && (schema.temporary_of || !c.access().HasPrivilegesOf(schema.owner))) {
      SQL_RETURN_IF_ERROR(c.RequireOwner(found));
    } else if (found.table != nullptr) {
      SQL_RETURN_IF_ERROR(c.RequireUserTable(*found.table));
    }
    if (kind != ObjectKind::kTable || !found.table->is_partition()) return {};
    // Queries lock the parent before its partition.
    return c.Lock(*c.catalog().FindTable(found.table->parents[0]), LockKind::kAccessExclusive);
  };
  SQL_ASSIGN_OR_RETURN(const Relation relation,
                       c.LockRelation(name, c.lock_mode(), may_drop, /*missing_ok=*/true));
  if (!relation) return std::optional<Object>();
  if (relation.sequence != nullptr) {
    const SequenceDescriptor& sequence = *relation.sequence;
    const Object object{Object::Kind::kSequence, sequence.oid};
    if (!IsIdentitySequence(c.catalog(), sequence)) return std::optional(object);
    return RequiredBy(c, Describe(c, object),
                      {Object::Kind::kColumn, c.catalog().FindTable(sequence.owned_by_table)->oid,
                       sequence.owned_by_column.value()});
  }
  const TableDescriptor& table = *relation.table;
  if (!relation.index) return std::optional(Object{Object::Kind::kRelation, table.oid});
  const Object index{Object::Kind::kIndex, table.oid, table.FindIndex(relation.index)->oid};
  const ConstraintDescriptor* constraint = table.ConstraintOf(relation.index);
  if (const Oid parent = table.FindIndex(relation.index)->parent; parent != 0) {
    return RequiredBy(c, Describe(c, index),
                      {Object::Kind::kIndex, c.catalog().FindTable(table.parents[0])->oid, parent});
  }
  if (constraint == nullptr) return std::optional(index);
  return RequiredBy(c, Describe(c, index), {Object::Kind::kConstraint, table.oid, constraint->oid});
}

Found FindTypeToDrop(Context& c, const parser::RelationName& name, ObjectKind kind) {
  SQL_ASSIGN_OR_RETURN(const UserType found, OpenType(c, name, kind, true));
  if (found.type != nullptr && found.type->kind == catalog::TypeKind::kMultirange) {
    return RequiredBy(c, "type " + c.DisplayName(found.type->schema, name.name),
                      {Object::Kind::kType, found.type->base_type_oid});
  }
  if (found.type != nullptr) return std::optional(Object{Object::Kind::kType, found.type->oid});
  if (found.relation == nullptr) return std::optional<Object>();
  const Object relation{Object::Kind::kRelation, found.relation->oid};
  if (found.relation->kind == RelationKind::kComposite) return std::optional(relation);
  return RequiredBy(c, "type " + c.DisplayName(found.relation->schema, name.name), relation);
}

Found FindToDrop(Context& c, const parser::RelationName& name, ObjectKind kind) {
  if (kind == ObjectKind::kType || kind == ObjectKind::kDomain)
    return FindTypeToDrop(c, name, kind);
  if (kind == ObjectKind::kCollation) {
    SQL_ASSIGN_OR_RETURN(const catalog::CollationPtr collation, OpenCollation(c, name, true));
    if (collation == nullptr) return std::optional<Object>();
    return std::optional(Object{Object::Kind::kCollation, collation->oid});
  }
  if (kind != ObjectKind::kSchema) return FindRelationToDrop(c, name, kind);
  if (c.catalog().FindSchema(name.name) == nullptr) return std::optional<Object>();
  SQL_ASSIGN_OR_RETURN(const SchemaDescriptor schema, OpenSchema(c, name.name));
  return std::optional(Object{Object::Kind::kSchema, schema.oid});
}

SqlStatus NothingToDrop(const Context& c, const parser::RelationName& name, ObjectKind kind) {
  SQL_RETURN_IF_ERROR(c.SchemasFor(name, false).status());
  if (kind == ObjectKind::kSchema)
    return {"3F000", "schema " + Quoted(name.name) + " does not exist"};
  if (kind == ObjectKind::kType || kind == ObjectKind::kDomain) {
    return {"42704", "type " + Quoted(NameAsWritten(name)) + " does not exist"};
  }
  const bool relation = kind != ObjectKind::kIndex && kind != ObjectKind::kCollation;
  return {relation ? "42P01" : "42704",
          KindName(kind) + " " + Quoted(name.name) + " does not exist"};
}

// Release 0.1 let a sequence go while defaults other than a serial column's named it; they then
// used the next sequence of that name. Its database does so for as long as it keeps 0.1's open
// rights.
bool MayLeaveDefaultsBehind(const catalog::CatalogSnapshot& catalog, const Object& object) {
  if (object.kind != Object::Kind::kSequence || catalog.database().enforce_privileges) return false;
  const TableId sequence = catalog.FindSequenceByOid(object.oid)->id;
  return std::ranges::all_of(DependentsOf(catalog, object), [&](const Dependent& dependent) {
    const Object& user = dependent.object;
    return user.kind == Object::Kind::kDefault &&
           catalog.FindTableByOid(user.oid)->FindColumn(ColumnId(user.part))->sequence != sequence;
  });
}

// Those who still read the index see it at their snapshots, so one step is enough where writers
// pause for it. Otherwise the index first becomes write-only: a serializable transaction must not
// read entries that writers no longer maintain.
SqlStatus DropIndexConcurrently(Context& c, const Object& index) {
  const TablePtr owner = c.catalog().FindTableByOid(index.oid);
  const bool temporary = owner->persistence == Persistence::kTemporary;
  if (owner->is_partitioned() && !temporary) {
    return {"0A000", "cannot drop partitioned " + Describe(c, index) + " concurrently"};
  }
  const TableId id = owner->id;
  const IndexId entries = IndexByOid(*owner, index.part)->id;
  const auto unless_gone = [&](const Step& change) -> Step {
    return [&, change](Context& step) {
      const TablePtr table = step.catalog().FindTable(id);
      const bool gone = table == nullptr || IndexByOid(*table, index.part) == nullptr;
      return gone ? SqlStatus() : change(step);
    };
  };
  const Step drop =
      unless_gone([&](Context& step) { return DropObjects(step, {index}, /*cascade=*/false); });
  if (temporary || !c.txn()->waits()) {
    return WithTableHeld(c, id, [&] { return RunChangingStep(c, id, drop); });
  }
  const Step hide = unless_gone([&](Context& step) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(TableDescriptor table, step.Edit(id));
    MutableIndex(&table, IndexByOid(table, index.part)->id)->state =
        catalog::IndexState::kWriteOnly;
    return step.Put(&table);
  });
  const Step nothing = [](Context&) { return SqlStatus(); };
  // The last writers may have added entries behind the sweeper.
  const Step sweep_again = [&](Context& step) -> SqlStatus {
    const TablePtr table = step.catalog().FindTable(id);
    if (table != nullptr && table->FindIndex(entries) != nullptr) return {};
    return step.Translate(step.store().NoteDropped(id, entries));
  };
  SQL_RETURN_IF_ERROR(RunReadingStep(c, drop));  // fails if anything depends on the index
  SQL_RETURN_IF_ERROR(RunFencedStep(c, id, LockKind::kAccessExclusive, hide, nothing));
  return RunFencedStep(c, id, LockKind::kAccessExclusive, drop, sweep_again);
}

}  // namespace

SqlStatus Drop(Context& c, const parser::DropStmt& statement) {
  if (statement.concurrently) {
    SQL_RETURN_IF_ERROR(c.host().RequireOwnTransaction("DROP INDEX CONCURRENTLY"));
    if (statement.names.size() > 1) {
      return {"0A000", "DROP INDEX CONCURRENTLY does not support dropping multiple objects"};
    }
    if (statement.cascade) return {"0A000", "DROP INDEX CONCURRENTLY does not support CASCADE"};
  }
  std::vector<Object> objects;
  for (const parser::RelationName& name : statement.names) {
    SQL_ASSIGN_OR_RETURN(const std::optional<Object> found, FindToDrop(c, name, statement.object));
    if (found) {
      objects.push_back(*found);
      continue;
    }
    SqlStatus missing = NothingToDrop(c, name, statement.object);
    if (!statement.if_exists) return missing;
    c.Notice("00000", missing.message() + ", skipping");
  }
  if (statement.concurrently && !objects.empty()) return DropIndexConcurrently(c, objects.front());
  std::vector<catalog::SequencePtr> unchecked;
  std::erase_if(objects, [&](const Object& object) {
    if (statement.cascade || !MayLeaveDefaultsBehind(c.catalog(), object)) return false;
    unchecked.push_back(c.catalog().FindSequenceByOid(object.oid));
    return true;
  });
  for (const catalog::SequencePtr& sequence : unchecked) SQL_RETURN_IF_ERROR(c.Remove(*sequence));
  return DropObjects(c, objects, statement.cascade);
}

}  // namespace borealis::ddl
