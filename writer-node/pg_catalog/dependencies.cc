// What is attached to objects of any kind: dependencies and comments. pg_dump orders its output by
// pg_depend, so a missing row there makes a dump that cannot be restored.
#include <set>

#include "writer-node/pg_catalog/code.h"
#include "writer-node/pg_catalog/replication.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

using sql::ObjectClass;
using Address = sql::ObjectAddress;

Address ColumnAddress(const TableDescriptor& table, ColumnId column) {
  return {ObjectClass::kRelation, table.oid, table.AttNum(column)};
}

// `type` is pg_depend.deptype: n(ormal), a(utomatic) or i(nternal).
void Depend(RowMaker& rows, const Address& object, const Address& on, char type) {
  // Built-in objects cannot be dropped, and have no entries.
  const bool is_public = on.kind == ObjectClass::kSchema && on.oid == kPublicSchemaOid;
  if (on.oid < kFirstUserOid && !is_public) return;
  if (rows.Skips("objid", object.oid) || rows.Skips("refobjid", on.oid)) return;
  rows.Add().Int("classid", static_cast<Oid>(object.kind)).Int("objid", object.oid);
  rows.Int("objsubid", object.column).Int("refclassid", static_cast<Oid>(on.kind));
  rows.Int("refobjid", on.oid).Int("refobjsubid", on.column).Char("deptype", type);
}

// `column_type` is the kind of dependency on the columns that the expression reads; 0 for none.
void DependOnTree(RowMaker& rows, const Address& object, const std::string& tree, Oid relation,
                  char column_type) {
  if (tree.empty() || rows.lookup() == nullptr || rows.Skips("objid", object.oid)) return;
  const auto references = rows.lookup()->References(tree, relation);
  if (!references.ok()) {
    rows.Fail(references.status());
    return;
  }
  for (const Address& on : *references) {
    if (on.column == 0 || column_type != 0) {
      Depend(rows, object, on, on.column == 0 ? 'n' : column_type);
    }
  }
}

void DependOnCollation(RowMaker& rows, const Address& object, Oid collation) {
  if (rows.catalog().FindCollationByOid(collation) == nullptr) return;
  Depend(rows, object, {ObjectClass::kCollation, collation}, 'n');
}

void AddIndexDependencies(RowMaker& rows, const TableDescriptor& table,
                          const IndexDescriptor& index) {
  const Address self{ObjectClass::kRelation, index.oid};
  if (index.parent != 0) Depend(rows, self, {ObjectClass::kRelation, index.parent}, 'P');
  if (const ConstraintDescriptor* constraint = table.ConstraintOf(index.id)) {
    Depend(rows, self, {ObjectClass::kConstraint, constraint->oid}, 'i');
    return;
  }
  bool has_columns = false;
  for (const IndexColumn& key : index.columns) {
    if (key.column) Depend(rows, self, ColumnAddress(table, key.column), 'a');
    has_columns = has_columns || key.column;
    DependOnTree(rows, self, MakeTree(TreeForm::kList, 0, key.expression_sql), table.oid, 'a');
    DependOnCollation(rows, self, key.collation);
  }
  for (const ColumnId column : index.included)
    Depend(rows, self, ColumnAddress(table, column), 'a');
  if (!has_columns) Depend(rows, self, {ObjectClass::kRelation, table.oid}, 'a');
  DependOnTree(rows, self, MakeTree(TreeForm::kCondition, 0, index.predicate_sql), table.oid, 'a');
}

void AddConstraintDependencies(RowMaker& rows, const TableDescriptor& table,
                               const ConstraintDescriptor& constraint) {
  const Address self{ObjectClass::kConstraint, constraint.oid};
  if (constraint.parent != 0)
    Depend(rows, self, {ObjectClass::kConstraint, constraint.parent}, 'P');
  for (const ColumnId id : constraint.columns) Depend(rows, self, ColumnAddress(table, id), 'a');
  if (constraint.columns.empty()) Depend(rows, self, {ObjectClass::kRelation, table.oid}, 'a');
  DependOnTree(rows, self, MakeTree(TreeForm::kCondition, 0, constraint.check_sql), table.oid, 'n');
  if (constraint.type != ConstraintType::kForeignKey) return;
  const TablePtr parent = rows.catalog().FindTable(constraint.ref_table);
  if (parent == nullptr) return;
  for (const ColumnId id : constraint.ref_columns) {
    Depend(rows, self, ColumnAddress(*parent, id), 'n');
  }
  if (const IndexDescriptor* index = parent->FindIndex(constraint.index)) {
    Depend(rows, self, {ObjectClass::kRelation, index->oid}, 'n');
  }
}

void AddViewDependencies(RowMaker& rows, const TableDescriptor& view) {
  const Address rule{ObjectClass::kRule, view.view.rule_oid};
  Depend(rows, rule, {ObjectClass::kRelation, view.oid}, 'i');
  DependOnTree(rows, rule, std::string(kViewQueryTree), view.oid, 0);
  std::set<std::pair<Oid, int>> read;
  for (const ViewRelation& relation : view.view.relations) {
    const TablePtr table = rows.catalog().FindTableByOid(relation.oid);
    bool has_columns = false;
    for (const ViewColumn& column : relation.columns) {
      if (!column.used || table == nullptr) continue;
      read.emplace(relation.oid, table->AttNum(column.id));
      has_columns = true;
    }
    if (!has_columns) read.emplace(relation.oid, 0);
  }
  for (const auto& [oid, column] : read) {
    Depend(rows, rule, {ObjectClass::kRelation, oid, column}, 'n');
  }
  for (const Oid oid : view.view.objects) {
    Depend(rows, rule, AddressOf(rows.catalog(), oid), 'n');
  }
}

void AddTableDependencies(RowMaker& rows, const TableDescriptor& table) {
  const Address self{ObjectClass::kRelation, table.oid};
  const Address row_type{ObjectClass::kType, table.RowTypeOid()};
  const bool composite = table.kind == RelationKind::kComposite;
  Depend(rows, composite ? row_type : self, {ObjectClass::kSchema, table.schema_oid}, 'n');
  Depend(rows, composite ? self : row_type, composite ? row_type : self, 'i');
  Depend(rows, {ObjectClass::kType, table.RowArrayOid()}, row_type, 'i');
  for (const TableId id : table.parents) {
    const TablePtr parent = rows.catalog().FindTable(id);
    if (parent == nullptr) continue;
    Depend(rows, self, {ObjectClass::kRelation, parent->oid}, table.is_partition() ? 'a' : 'n');
  }
  for (const PartitionColumn& part : table.partition_key) {
    DependOnTree(rows, self, MakeTree(TreeForm::kList, 0, part.expression_sql), table.oid, 0);
    DependOnCollation(rows, self, part.collation);
  }
  for (const ColumnDescriptor& column : VisibleColumns(table)) {
    const Address address = ColumnAddress(table, column.id);
    Depend(rows, address, {ObjectClass::kType, column.type_oid}, 'n');
    DependOnCollation(rows, address, column.collation);
    const std::string tree = DefaultTree(column);
    if (tree.empty()) continue;
    const Address definition{ObjectClass::kDefault, DefaultOid(table, column)};
    Depend(rows, definition, address, column.generated_sql.empty() ? 'a' : 'i');
    DependOnTree(rows, definition, tree, table.oid, 'n');
  }
  for (const IndexDescriptor* index : VisibleIndexes(table)) {
    AddIndexDependencies(rows, table, *index);
  }
  for (const ConstraintDescriptor& constraint : table.constraints) {
    AddConstraintDependencies(rows, table, constraint);
  }
  if (table.view.rule_oid != 0) AddViewDependencies(rows, table);
}

void AddSequenceDependencies(RowMaker& rows, const SequenceDescriptor& sequence) {
  const Address self{ObjectClass::kRelation, sequence.oid};
  Depend(rows, self, {ObjectClass::kSchema, sequence.schema_oid}, 'n');
  const TablePtr table = rows.catalog().FindTable(sequence.owned_by_table);
  const ColumnDescriptor* column =
      table != nullptr ? table->FindColumn(sequence.owned_by_column) : nullptr;
  if (column == nullptr) return;
  const bool identity = column->identity != 0 && column->sequence == sequence.id;
  Depend(rows, self, ColumnAddress(*table, column->id), identity ? 'i' : 'a');
}

void AddTypeDependencies(RowMaker& rows, const TypeDescriptor& type) {
  const Address self{ObjectClass::kType, type.oid};
  Depend(rows, self, {ObjectClass::kSchema, type.schema_oid}, 'n');
  Depend(rows, {ObjectClass::kType, type.array_oid}, self, 'i');
  Depend(rows, self, {ObjectClass::kType, type.base_type_oid},
         type.kind == TypeKind::kMultirange ? 'i' : 'n');
  if (rows.catalog().FindRoutineByOid(type.subtype_diff) != nullptr)
    Depend(rows, self, {ObjectClass::kFunction, type.subtype_diff}, 'n');
  DependOnCollation(rows, self, type.collation);
  DependOnTree(rows, self, MakeTree(TreeForm::kValue, type.base_type_oid, type.default_sql), 0, 0);
  for (const DomainCheck& check : type.checks) {
    const Address constraint{ObjectClass::kConstraint, check.oid};
    Depend(rows, constraint, self, 'a');
    DependOnTree(rows, constraint,
                 MakeTree(TreeForm::kDomainCheck, type.base_type_oid, check.check_sql), 0, 0);
  }
}

void PgDepend(RowMaker& rows) {
  const CatalogSnapshot& catalog = rows.catalog();
  const auto depend = [&rows](const Address& object, const Address& on, char type) {
    Depend(rows, object, on, type);
  };
  ListCodeDependencies(rows, depend);
  ListPublicationDependencies(catalog, depend);
  const std::optional<Oid> key = rows.OidKey("objid");
  if (const auto relation = key ? FindRelationEntry(catalog, *key) : std::nullopt) {
    if (relation->sequence != nullptr) {
      AddSequenceDependencies(rows, *relation->sequence);
    } else if (!relation->table->is_virtual) {
      AddTableDependencies(rows, *relation->table);
    }
    return;
  }
  for (const auto& [id, table] : catalog.tables()) AddTableDependencies(rows, *table);
  for (const auto& [id, sequence] : catalog.sequences()) AddSequenceDependencies(rows, *sequence);
  for (const auto& [oid, type] : catalog.types()) AddTypeDependencies(rows, *type);
  for (const auto& [oid, collation] : catalog.collations()) {
    Depend(rows, {ObjectClass::kCollation, oid}, {ObjectClass::kSchema, collation->schema_oid},
           'n');
  }
}

// Adds the roles that own an object or appear in its privileges. An `owner` of 0 adds no owner.
void DependOnRoles(RowMaker& rows, Oid database, const Address& object, Oid owner, const Acl& acl) {
  std::map<Oid, char> roles;
  for (const AclItem& item : acl.value_or(std::vector<AclItem>())) {
    roles[item.grantee] = roles[item.grantor] = 'a';
  }
  roles[owner] = 'o';
  for (const auto& [role, type] : roles) {
    if (role < kFirstUserOid || (type == 'o' && object.column != 0)) continue;
    rows.Add().Int("dbid", database).Int("classid", static_cast<Oid>(object.kind));
    rows.Int("objid", object.oid).Int("objsubid", object.column).Char("deptype", type);
    rows.Int("refclassid", static_cast<Oid>(ObjectClass::kRole)).Int("refobjid", role);
  }
}

void PgShdepend(RowMaker& rows) {
  for (const auto& [database_oid, database] : rows.catalog().databases()) {
    const Oid in = database_oid;
    DependOnRoles(rows, 0, {ObjectClass::kDatabase, in}, database->owner, database->acl);
    const SnapshotPtr contents = rows.catalog().ForDatabase(in);
    for (const auto& [oid, schema] : contents->schemas()) {
      DependOnRoles(rows, in, {ObjectClass::kSchema, oid}, schema.owner, schema.acl);
    }
    for (const auto& [id, table] : contents->tables()) {
      DependOnRoles(rows, in, {ObjectClass::kRelation, table->oid}, table->owner, table->acl);
      for (const ColumnDescriptor& column : VisibleColumns(*table)) {
        if (!column.acl) continue;
        DependOnRoles(rows, in, ColumnAddress(*table, column.id), table->owner, column.acl);
      }
    }
    for (const auto& [id, sequence] : contents->sequences()) {
      DependOnRoles(rows, in, {ObjectClass::kRelation, sequence->oid}, sequence->owner,
                    sequence->acl);
    }
    for (const auto& [oid, publication] : contents->publications()) {
      DependOnRoles(rows, in, {ObjectClass::kPublication, oid}, publication->owner, {});
    }
    for (const auto& [oid, routine] : contents->routines()) {
      DependOnRoles(rows, in, {ObjectClass::kFunction, oid}, routine->owner, routine->acl);
    }
    for (const auto& [oid, collation] : contents->collations()) {
      DependOnRoles(rows, in, {ObjectClass::kCollation, oid}, collation->owner, {});
    }
    for (const auto& [oid, extension] : contents->extensions()) {
      DependOnRoles(rows, in, {ObjectClass::kExtension, oid}, extension->owner, {});
    }
    for (const auto& [oid, type] : contents->types()) {
      DependOnRoles(rows, in, {ObjectClass::kType, oid}, type->owner, type->acl);
    }
  }
}

void AddComment(RowMaker& rows, const Address& object, const std::string& comment) {
  if (comment.empty() || rows.Skips("objoid", object.oid)) return;
  rows.Add().Int("objoid", object.oid).Int("classoid", static_cast<Oid>(object.kind));
  rows.Str("description", comment);
  if (object.column != 0) rows.Int("objsubid", object.column);
}

void AddRelationComments(RowMaker& rows, const RelationEntry& relation) {
  const Address self{ObjectClass::kRelation, relation.oid};
  if (relation.index != nullptr || relation.sequence != nullptr) {
    AddComment(rows, self, relation.index ? relation.index->comment : relation.sequence->comment);
    return;
  }
  const TableDescriptor& table = *relation.table;
  if (table.is_virtual) return;
  const bool composite = table.kind == RelationKind::kComposite;
  AddComment(rows, composite ? Address{ObjectClass::kType, table.RowTypeOid()} : self,
             table.comment);
  for (const ColumnDescriptor& column : VisibleColumns(table)) {
    if (!column.comment.empty()) AddComment(rows, ColumnAddress(table, column.id), column.comment);
  }
  for (const ConstraintDescriptor& constraint : table.constraints) {
    AddComment(rows, {ObjectClass::kConstraint, constraint.oid}, constraint.comment);
  }
}

void PgDescription(RowMaker& rows) {
  const CatalogSnapshot& catalog = rows.catalog();
  // One counter numbers the objects of all kinds, so a relation's OID is no other object's.
  const std::optional<Oid> key = rows.OidKey("objoid");
  const bool of_relation = key && *key >= kFirstUserOid && FindRelationEntry(catalog, *key);
  ForEachRelation(rows, of_relation ? "objoid" : "", "",
                  [&rows](const RelationEntry& relation) { AddRelationComments(rows, relation); });
  if (of_relation) return;
  ListCodeComments(catalog, [&rows](const Address& object, const std::string& comment) {
    AddComment(rows, object, comment);
  });
  for (const auto& [oid, publication] : catalog.publications()) {
    AddComment(rows, {ObjectClass::kPublication, oid}, publication->comment);
  }
  for (const auto& [oid, schema] : catalog.schemas()) {
    AddComment(rows, {ObjectClass::kSchema, oid}, schema.comment);
  }
  for (const auto& [oid, type] : catalog.types()) {
    AddComment(rows, {ObjectClass::kType, oid}, type->comment);
    for (const DomainCheck& check : type->checks) {
      AddComment(rows, {ObjectClass::kConstraint, check.oid}, check.comment);
    }
  }
  for (const auto& [oid, collation] : catalog.collations()) {
    AddComment(rows, {ObjectClass::kCollation, oid}, collation->comment);
  }
}

void PgShdescription(RowMaker& rows) {
  for (const auto& [oid, database] : rows.catalog().databases()) {
    AddComment(rows, {ObjectClass::kDatabase, oid}, database->comment);
  }
  for (const auto& [oid, role] : rows.catalog().roles()) {
    AddComment(rows, {ObjectClass::kRole, oid}, role->comment);
  }
}

}  // namespace

std::vector<VirtualSource> DependencySources() {
  return {
      {"pg_depend", PgDepend, {"objid"}},
      {"pg_shdepend", PgShdepend},
      {"pg_description", PgDescription, {"objoid"}},
      {"pg_shdescription", PgShdescription, {"objoid"}},
  };
}

}  // namespace borealis::catalog
